package controlplane

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
)

// The range lies below Linux's ephemeral ports (32768 and up): a port there
// could be taken by somebody's outgoing connection while its child is down.
const portMin, portMax = 20000, 32000

// Ports keeps other sandboxes off one sandbox's ports until Release.
//
// A child's TCP port is free before the child starts, and while it is killed. So every sandbox also binds the UDP port of the same
// number, as a lock: it does not affect TCP, and the kernel releases it if the sandbox crashes.
type Ports struct {
	// Peers and Clients are the listeners for the etcd members' proxies, in member order.
	Peers, Clients []net.Listener

	held []io.Closer
	err  error // of the first port that was not found
}

// ChoosePorts picks and reserves a free loopback port for every component.
func (s *Spec) ChoosePorts() (Ports, error) {
	var p Ports

	s.APIServerPort = p.pickForChild()
	s.ControllerPort = p.pickForChild()
	s.SchedulerPort = p.pickForChild()
	s.KubeletPort = p.pickForChild()
	s.RealKubeletPort = p.pickForChild()

	s.Etcd = make([]MemberPorts, s.Members)
	p.Peers, p.Clients = make([]net.Listener, s.Members), make([]net.Listener, s.Members)
	for i := range s.Etcd {
		member := &s.Etcd[i]
		member.Listen, member.Peer, member.Metrics = p.pickForChild(), p.pickForChild(), p.pickForChild()
		member.Proxy, p.Peers[i] = p.pick()
		member.Client, p.Clients[i] = p.pick()
	}

	if p.err != nil {
		p.Release()
		return Ports{}, p.err
	}

	return p, nil
}

// Release frees the ports, and closes the listeners that are still open.
func (p *Ports) Release() {
	for _, socket := range p.held {
		_ = socket.Close()
	}
}

func (p *Ports) pickForChild() int {
	port, listener := p.pick()
	if listener != nil {
		_ = listener.Close()
	}

	return port
}

func (p *Ports) pick() (int, net.Listener) {
	if p.err != nil {
		return 0, nil
	}

	for range 200 {
		port := portMin + rand.IntN(portMax-portMin)
		if listener, err := p.reserve(port); err == nil {
			return port, listener
		}
	}

	p.err = fmt.Errorf("no free loopback port between %d and %d found: end what uses them", portMin, portMax)
	return 0, nil
}

// reserve takes the lock first, so that it never occupies another sandbox's TCP port, even briefly.
func (p *Ports) reserve(port int) (net.Listener, error) {
	address := fmt.Sprintf("127.0.0.1:%d", port)

	lock, err := net.ListenPacket("udp4", address)
	if err != nil {
		return nil, err
	}

	listener, err := net.Listen("tcp4", address)
	if err != nil {
		_ = lock.Close()
		return nil, err
	}

	p.held = append(p.held, listener, lock)
	return listener, nil
}
