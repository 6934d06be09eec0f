// This program reads policies with connections, and writes for each connection whether cyclonus lets it out and in.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/mattfenwick/cyclonus/pkg/matcher"
	networkingv1 "k8s.io/api/networking/v1"
)

func main() {
	var cases []struct {
		Policies []*networkingv1.NetworkPolicy
		Traffic  []*matcher.Traffic
	}
	if err := json.NewDecoder(os.Stdin).Decode(&cases); err != nil {
		log.Fatal(err)
	}
	var allowed [][2]bool
	for _, c := range cases {
		policies := matcher.BuildNetworkPolicies(false, c.Policies)
		for _, traffic := range c.Traffic {
			r := policies.IsTrafficAllowed(traffic)
			allowed = append(allowed, [2]bool{r.Egress.IsAllowed(), r.Ingress.IsAllowed()})
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(allowed); err != nil {
		log.Fatal(err)
	}
}
