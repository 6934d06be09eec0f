//go:build proof && linux

package raftfaults

import (
	"context"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"fathom/internal/run"
)

// The lab is a star. Each member has a network namespace, as has the test with fathom, and one more routes between them.
// All faults of the network are staged in the router, so that a member notices no more of them than it would in life.
const (
	router        = "router"
	routerAddress = "192.0.2.1"
	clientAddress = "192.0.2.100"
)

// buildNetwork must run in new network and mount namespaces. No namespace gets a default route.
func (l *lab) buildNetwork() {
	l.mountTmpfs("/run") // where ip keeps the names of namespaces
	l.command("ip", "netns", "attach", "client", fmt.Sprint(os.Getpid()))
	l.command("ip", "netns", "add", router)
	l.commandOn(router, "sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >conf/all/rp_filter; echo 0 >conf/default/rp_filter")

	l.connect("client", clientAddress)
	for _, m := range l.members {
		l.command("ip", "netns", "add", m.name)
		l.connect(m.name, m.address)
	}
}

// connect gives a namespace its link to the router, where the link has the namespace's name.
func (l *lab) connect(name, address string) {
	l.ip(router, "link", "add", name, "up", "type", "veth", "peer", "name", "eth0", "netns", name)
	l.ip(router, "address", "add", routerAddress, "dev", name)
	l.ip(router, "route", "add", address, "dev", name)

	l.ip(name, "link", "set", "lo", "up")
	l.ip(name, "address", "add", address, "dev", "eth0")
	l.plugIn(name)
}

func (l *lab) plugIn(name string) {
	l.ip(name, "link", "set", "eth0", "up")
	l.ip(name, "route", "add", "192.0.2.0/24", "via", routerAddress, "dev", "eth0", "onlink")
}

func (l *lab) ip(namespace string, args ...string) {
	l.Helper()
	l.command("ip", append([]string{"-netns", namespace}, args...)...)
}

// dialFrom connects from another network namespace. The thread that entered it ends with its goroutine.
func dialFrom(name, address string) (conn net.Conn, err error) {
	namespace, err := os.Open("/run/netns/" + name)
	if err != nil {
		return nil, err
	}
	defer namespace.Close()

	var thread sync.WaitGroup
	thread.Go(func() {
		runtime.LockOSThread()
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = net.DialTimeout("tcp", address, callTimeout)
		}
	})
	thread.Wait()
	return conn, err
}

// drop makes the router discard the packets that match expressions of nftables. They count as a fault of one member.
func (l *lab) drop(of *member, matches ...string) {
	script := fmt.Sprintf("add table ip %s; add chain ip %[1]s lost { type filter hook forward priority 0; }", of)
	for _, match := range matches {
		script += fmt.Sprintf("; add rule ip %s lost %s drop", of, match)
	}

	l.commandOn(router, "nft", script)
}

func (l *lab) stopDropping(of *member) { l.commandOn(router, "nft", "delete table ip "+of.name) }

func (l *lab) cutLinks(m *member, peers ...*member) {
	var matches []string
	for _, peer := range peers {
		matches = append(matches, fmt.Sprintf("iifname %s oifname %s", m, peer), fmt.Sprintf("iifname %s oifname %s", peer, m))
	}

	l.drop(m, matches...)
}

// delay holds back the packets that match a selector of `ip rule`. It does what netem does, which many kernels lack: the
// router sends them into a TUN device, and gets them back from it later.
func (l *lab) delay(by time.Duration, selector ...string) {
	l.delays++
	device, table := fmt.Sprint("delay", l.delays), fmt.Sprint(100+l.delays)

	tun := l.openTUN(device)
	l.command("ip", "link", "set", device, "netns", router)
	l.ip(router, "link", "set", device, "up")
	l.ip(router, "route", "add", "192.0.2.0/24", "dev", device, "table", table)

	type packet struct {
		due  time.Time
		data []byte
	}
	queue := make(chan packet, 4096)

	l.background.Go("queue packets", func(ctx context.Context) {
		defer close(queue)
		context.AfterFunc(ctx, func() { _ = tun.Close() })

		buffer := make([]byte, 1<<16)
		for {
			n, err := tun.Read(buffer)
			if err != nil {
				return
			}
			queue <- packet{time.Now().Add(by), slices.Clone(buffer[:n])}
		}
	})
	l.background.Go("release packets", func(ctx context.Context) {
		for p := range queue {
			if run.Sleep(ctx, time.Until(p.due), nil) {
				_, _ = tun.Write(p.data) // TCP repeats what is lost
			}
		}
	})

	l.ip(router, slices.Concat([]string{"rule", "add"}, selector, []string{"lookup", table})...)
}

func (l *lab) openTUN(name string) *os.File {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	l.must(err)

	request, err := unix.NewIfreq(name)
	l.must(err)
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	l.must(unix.IoctlIfreq(fd, unix.TUNSETIFF, request))

	return os.NewFile(uintptr(fd), name)
}
