//go:build proof

package cluster

import "testing"

// The slowest scenarios are the proof group "scenarios". CI still compiles them.

func TestProofCanaries(t *testing.T)             { testCanaries(t) }
func TestProofAuditReport(t *testing.T)          { testAudit(t) }
func TestProofManifestsLikeKubectl(t *testing.T) { testManifestsLikeKubectl(t) }
func TestProofEtcdFaults(t *testing.T)           { testEtcdFaults(t) }
func TestProofComponentOutages(t *testing.T)     { testComponentOutages(t) }
func TestProofTwoClusters(t *testing.T)          { testFleet(t) }
func TestProofReadOnlyKeys(t *testing.T)         { testReadOnlyViews(t) }
func TestProofAnsweredKeys(t *testing.T)         { testRandomKeysWithAnswers(t) }
func TestProofOperations5Members(t *testing.T)   { doEveryOperation(t, 5) }
func TestProofDashboardKeys(t *testing.T)        { testRandomKeysInDashboard(t) }
func TestProofTimeTravel(t *testing.T)           { testTimeTravel(t) }
func TestProofCollectedHistory(t *testing.T)     { testHistoryWithoutEtcd(t) }
