package dumpfile

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"fathom/test/kit/testlive"
	"fathom/watchers"
)

func TestKindsDoNotWaitForEachOther(t *testing.T) {
	const kinds, roundTrip = 80, time.Second // of the bubble's clock

	synctest.Test(t, func(t *testing.T) {
		server := testlive.Start(t)
		server.Delay = roundTrip

		for kind := range kinds {
			server.Define("example.com/v1", fmt.Sprint("Thing", kind))
			server.Put(fmt.Sprintf("{apiVersion: example.com/v1, kind: Thing%d, metadata: {name: a, namespace: shop}}", kind))
		}

		began := time.Now()
		result, err := Write(t.Context(), io.Discard, server.Hub(watchers.Options{}), nil, Options{})

		if chain := time.Since(began) / roundTrip; err != nil || result.Objects != kinds || chain > 25 {
			t.Errorf("got %+v, %v after a chain of %d requests", result, err, chain)
		}
	})
}
