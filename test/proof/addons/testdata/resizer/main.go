// The controller of the external-resizer, with a driver that refuses more than 100Gi and works on the rest until the file $DONE exists.
package main

import (
	"context"
	"log"
	"os"
	"sync"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"github.com/kubernetes-csi/external-resizer/v2/pkg/controller"
	"github.com/kubernetes-csi/external-resizer/v2/pkg/csi"
	"github.com/kubernetes-csi/external-resizer/v2/pkg/resizer"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/workqueue"
)

const name = "disks.example.io"

type driver struct{ csi.Client }

func (d driver) Expand(_ context.Context, id string, bytes int64, _ map[string]string, _ *spec.VolumeCapability) (int64, bool, error) {
	if bytes > 100<<30 {
		return 0, false, status.Error(codes.OutOfRange, "no disk is that large")
	}
	for range time.Tick(100 * time.Millisecond) {
		if _, err := os.Stat(os.Getenv("DONE")); err == nil {
			break
		}
	}
	return bytes, id == "filesystem", nil
}

func main() {
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		log.Fatal(err)
	}
	client := kubernetes.NewForConfigOrDie(config)
	r, err := resizer.NewResizerFromClient(driver{csi.NewMockClient(name, true, true, false, true, true)}, time.Minute, client, name)
	if err != nil {
		log.Fatal(err)
	}
	factory := informers.NewSharedInformerFactory(client, time.Minute)
	c := controller.NewResizeController(name, r, client, time.Minute, factory, workqueue.DefaultTypedControllerRateLimiter[string](), false, time.Minute)
	factory.Start(nil)
	c.Run(2, context.Background(), &sync.WaitGroup{})
}
