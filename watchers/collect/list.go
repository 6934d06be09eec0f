package collect

import (
	"context"
	"errors"
	"hash/maphash"
	"time"

	"fathom/internal/run"
	"fathom/watchers"
	"fathom/watchers/versions"
)

var errNoResponse = errors.New("no response to list")

// listRead brings a stream without a watch up to date, page by page. Only its request runs in another goroutine, so the
// scheduler may abandon it between any two pages.
type listRead struct {
	began   time.Time
	options watchers.ListOptions
	isPoll  bool  // it lists only the metadata, to find out whether the objects are needed
	floor   int64 // the main etcd's newest known revision when it began

	digest   uint64
	listings []*versions.Listing

	asked    time.Time // for the current page
	cancel   context.CancelFunc
	response chan pageResponse
}

type pageResponse struct {
	watchers.Page
	err error
}

var digestSeed = maphash.MakeSeed()

// emptyDigest is that of a list without objects. The digests of objects are added to it.
const emptyDigest = 1

func digestOf(object versions.Object) uint64 {
	return maphash.Comparable(digestSeed, [3]string{object.Namespace, object.Name, object.UID}) ^ object.Version
}

func (s *scheduler) beginRead(st *stream) {
	r := &listRead{began: time.Now(), options: st.listOptions(), isPoll: st.digest != 0, floor: s.revisions.newest, digest: emptyDigest}

	if r.isPoll {
		r.options.Form = watchers.OnlyMeta
	} else if st.Namespace == "" {
		s.retireNarrower(st)
	}

	s.requestPage(st, r)
}

// retireNarrower ends the streams of single namespaces, so that they cannot be ahead of the list that replaces them.
func (s *scheduler) retireNarrower(wide *stream) {
	for _, narrow := range s.streams {
		if narrow.Namespace != "" && narrow.Resource.GVR() == wide.Resource.GVR() {
			s.retire(narrow)
			narrow.due = time.Time{}
		}
	}
}

func (s *scheduler) requestPage(st *stream, r *listRead) {
	options, response := r.options, make(chan pageResponse, 1)
	st.read, r.asked, r.response = r, time.Now(), response

	r.cancel = s.group.Start("listing "+st.Resource.FullName(), func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()

		page, err := s.options.API.List(ctx, options)
		if errors.Is(err, context.DeadlineExceeded) && !s.options.API.IsSilent() { // the server itself is reachable
			err = errNoResponse
		}

		response <- pageResponse{page, err}
		run.Wake(s.wake)
	})
}

// abandonRead leaves the stream due, so that it is read from its first page again.
func (st *stream) abandonRead() {
	if st.read != nil {
		st.read.cancel()
		st.read = nil
	}
}

// continueRead handles a page, and reports whether one had arrived.
func (s *scheduler) continueRead(ctx context.Context, st *stream) bool {
	r := st.read
	if r == nil || len(r.response) == 0 {
		return false
	}

	response := <-r.response
	st.read = nil

	switch err := s.takePage(ctx, st, r, response); {
	case err != nil:
		s.endRead(ctx, st, r.began, err)
	case response.Continue != "":
		r.options.Continue = response.Continue
		s.requestPage(st, r)
	case r.isPoll && r.digest != st.digest:
		st.digest = 0
		s.beginRead(st)
	default:
		for _, listing := range r.listings {
			listing.End(time.Now())
		}

		st.digest = r.digest
		st.hasObjects.Store(r.digest != emptyDigest)
		s.endRead(ctx, st, r.began, nil)
	}

	return true
}

func (s *scheduler) takePage(ctx context.Context, st *stream, r *listRead, page pageResponse) error {
	if page.err != nil {
		return page.err
	}

	isFirst := r.options.Continue == ""
	if isFirst {
		st.version = page.ResourceVersion
	}
	if isFirst && !r.isPoll {
		if err := s.beginListings(ctx, st, r); err != nil {
			return err
		}
	}

	for _, item := range page.Items {
		object, err := st.describe(item)
		if err != nil {
			return err
		}

		r.digest += digestOf(object)
		for _, listing := range r.listings {
			listing.Add(object, time.Now())
		}
	}

	return nil
}

func (s *scheduler) beginListings(ctx context.Context, st *stream, r *listRead) (err error) {
	revision := parseRevision(st.version)
	if st.since.IsZero() {
		if st.inMainEtcd, err = s.revisions.includes(ctx, s.options.API, st.listOptions(), revision, r.floor); err != nil {
			return err
		}
	}
	if !st.inMainEtcd {
		revision = 0
	}
	s.checkRewound(revision, r.began)

	s.lose(st, nil)
	for _, store := range s.Stores() {
		r.listings = append(r.listings, store.BeginList(st.Stream, revision, s.began))
	}

	return nil
}
