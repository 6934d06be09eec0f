package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"

	"fathom/cmd/sandbox/internal/distant"
	"fathom/cmd/sandbox/internal/layout"
)

func (a *app) distant() *cobra.Command {
	var link distant.Link
	var relayOnly bool

	cmd := &cobra.Command{
		Use:   "distant",
		Short: "Add 2,000 pods, 150 CRDs and a second user, and relay the API server over a slow link",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if link.Megabits <= 0 || link.RoundTrip < 0 {
				return usageError{errors.New("--mbit must be positive, and --round-trip must not be negative")}
			}

			d, err := a.dir()
			if err == nil && !relayOnly {
				err = installDistant(cmd, d)
			}
			if err != nil {
				return err
			}

			return runRelay(cmd, d, link)
		},
	}
	cmd.Flags().DurationVar(&link.RoundTrip, "round-trip", 150*time.Millisecond, "of the link")
	cmd.Flags().Float64Var(&link.Megabits, "mbit", 20, "megabits per second")
	cmd.Flags().DurationVar(&link.LogDelay, "log-delay", 3*time.Second, "how long each log takes to begin")
	cmd.Flags().BoolVar(&relayOnly, "relay-only", false, "add nothing to the cluster")

	return cmd
}

func installDistant(cmd *cobra.Command, d layout.Dir) error {
	if err := runLoad(cmd, d, loadFlags{nodes: 40, pods: 2000}); err != nil {
		return err
	}

	client, err := adminClient(d)
	if err != nil {
		return err
	}

	return distant.Install(cmd.Context(), client.CoreV1().RESTClient())
}

// runRelay prints one line of JSON with the kubeconfigs, which last as long as the relay.
func runRelay(cmd *cobra.Command, d layout.Dir, link distant.Link) error {
	config, err := clientcmd.BuildConfigFromFlags("", d.AdminKubeconfig())
	if err != nil {
		return err
	}

	dir, err := os.MkdirTemp("", "fathom-distant-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	relay, err := distant.Listen(config, link)
	if err != nil {
		return err
	}

	places := map[string]string{"counts": relay.CountsURL()}
	for user, namespace := range map[string]string{distant.Admin: "", distant.Developer: distant.Namespaces[0]} {
		places[user] = filepath.Join(dir, user+".kubeconfig")
		if err := relay.WriteKubeconfig(places[user], user, namespace); err != nil {
			return err
		}
	}
	if err := json.NewEncoder(cmd.OutOrStdout()).Encode(places); err != nil {
		return err
	}

	relay.Serve(cmd.Context())
	return nil
}
