package term

import (
	"context"
	"time"

	tea "charm.land/bubbletea/v2"
)

// Loop runs a model like a Screen does, but without a terminal: the test passes it the received bytes and gets those to
// write. It only uses the time of package time, so it works in a bubble of testing/synctest.
type Loop struct {
	m     Model
	w, h  int
	face  face
	write func([]byte)
	come  chan []byte
	msgs  chan tea.Msg
}

// NewLoop returns a loop for a terminal of the given size.
func NewLoop(m Model, w, h int, far bool, write func([]byte)) *Loop {
	l := &Loop{m: m, w: w, h: h, write: write, come: make(chan []byte), msgs: make(chan tea.Msg)}
	l.face.paint = NewPainter(true)
	if far {
		l.face.pace.start()
	}
	return l
}

// Come processes bytes from the terminal.
func (l *Loop) Come(ctx context.Context, b []byte) {
	select {
	case l.come <- b:
	case <-ctx.Done():
	}
}

// Run runs until the context ends. Commands of the model may end later.
func (l *Loop) Run(ctx context.Context) {
	var in input
	l.write(l.face.paint.Enter(l.w, l.h, true))
	l.face.whole = true
	l.update(ctx, tea.WindowSizeMsg{Width: l.w, Height: l.h})
	l.do(ctx, l.m.Init())
	for {
		if l.face.whole || l.m.Dirty() {
			l.work(ctx, l.face.draw(l.m, time.Now()))
		}
		var silence <-chan time.Time
		if at := in.wake(); !at.IsZero() {
			silence = time.After(time.Until(at))
		}
		var msgs []tea.Msg
		select {
		case <-ctx.Done():
			return
		case b := <-l.come:
			msgs = in.feed(b, time.Now())
		case <-silence:
			msgs = in.read(time.Now())
		case msg := <-l.msgs:
			msgs = []tea.Msg{msg}
		}
		for _, msg := range msgs {
			l.update(ctx, msg)
		}
	}
}

func (l *Loop) work(ctx context.Context, w work) {
	l.write(w.write)
	if w.draw > 0 {
		l.send(ctx, w.draw, drawMsg{})
	}
	if w.await != 0 {
		l.send(ctx, deaf, silentMsg(w.await))
	}
}

func (l *Loop) send(ctx context.Context, after time.Duration, msg tea.Msg) {
	l.do(ctx, func() tea.Msg { time.Sleep(after); return msg })
}

func (l *Loop) do(ctx context.Context, cmd tea.Cmd) {
	if cmd == nil {
		return
	}
	go func() {
		select {
		case l.msgs <- cmd():
		case <-ctx.Done():
		}
	}()
}

func (l *Loop) update(ctx context.Context, msg tea.Msg) {
	switch m := msg.(type) {
	case nil, drawMsg:
		return
	case tea.BatchMsg:
		for _, cmd := range m {
			l.do(ctx, cmd)
		}
		return
	case tea.CursorPositionMsg:
		msg = l.face.answered(m, time.Now())
	case silentMsg:
		var w work
		msg, w = l.face.silent(m, true, time.Now())
		l.work(ctx, w)
	}
	if msg == nil {
		return
	}
	_, cmd := l.m.Update(msg)
	l.do(ctx, cmd)
}
