//go:build proof && linux

package raftfaults

import (
	"context"
	"crypto/tls"
	"debug/elf"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
)

const callTimeout = 3 * time.Second

// member is one etcd process, and the test's own connection to it. One goroutine at a time may start, stop or signal it.
type member struct {
	lab           *lab
	name, address string
	flags         []string
	process       *exec.Cmd
	tracer        *exec.Cmd   // see [member.delaySyncs]
	isStopped     atomic.Bool // see [lab.withStopped]
	conn          *grpc.ClientConn
	http          *http.Client
}

func (m *member) String() string    { return m.name }
func (m *member) clientURL() string { return "https://" + m.address + ":2379" }
func (m *member) peerURL() string   { return "https://" + m.address + ":2380" }
func (m *member) dataDir() string   { return m.lab.path(m.name) }
func (m *member) logFile() string   { return m.lab.path(m.name + ".log") }

// start does not wait for the member to serve. The flags override the usual ones.
func (m *member) start(flags ...string) error {
	var peers []string
	for _, peer := range m.lab.members {
		peers = append(peers, peer.name+"="+peer.peerURL())
	}

	ca, server, peer := m.lab.path("ca.crt"), m.lab.path(m.name+"-server"), m.lab.path(m.name+"-peer")
	args := []string{
		"netns", "exec", m.name, m.lab.etcd, "--name", m.name, "--data-dir", m.dataDir(), "--initial-cluster", strings.Join(peers, ","),
		"--listen-client-urls", m.clientURL(), "--advertise-client-urls", m.clientURL(),
		"--listen-peer-urls", m.peerURL(), "--initial-advertise-peer-urls", m.peerURL(),
		"--client-cert-auth", "--trusted-ca-file", ca, "--cert-file", server + ".crt", "--key-file", server + ".key",
		"--peer-client-cert-auth", "--peer-trusted-ca-file", ca, "--peer-cert-file", peer + ".crt", "--peer-key-file", peer + ".key",
	}

	log, err := os.OpenFile(m.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	m.process = exec.Command("ip", slices.Concat(args, m.flags, flags)...)
	m.process.Env = []string{}
	m.process.Stderr = log
	return m.process.Start()
}

// signal ignores that the process may have exited, which a fault's check would find.
func (m *member) signal(signal syscall.Signal) { _ = m.process.Process.Signal(signal) }

func (m *member) stop(signal syscall.Signal) {
	m.signal(signal)
	_ = m.process.Wait()
}

// delaySyncs makes each fsync and fdatasync of the process take longer.
func (m *member) delaySyncs(by time.Duration) {
	m.tracer = exec.Command("strace", "-f", "-qq", "-o", os.DevNull, "-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", by.Microseconds()), "-p", fmt.Sprint(m.process.Process.Pid))
	m.tracer.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // every system call waits for it, so it must not wait for the load
	m.lab.must(m.tracer.Start())
}

func (m *member) stopDelayingSyncs() {
	m.lab.must(m.tracer.Process.Kill())
	_ = m.tracer.Wait() // it reports the signal
}

// stepClock moves the wall clock of the running process. Time namespaces cannot do that, and Go uses no libc that could be
// replaced, so it changes the constant that time.Now adds to the kernel's seconds. That is one operand only on amd64.
func (m *member) stepClock(by time.Duration) {
	const secondsFrom1885To1970 = 2682288000

	program, err := elf.Open(m.lab.etcd)
	m.lab.must(err)
	defer program.Close()
	text := program.Section(".text")
	code, err := text.Data()
	m.lab.must(err)

	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", m.process.Process.Pid), os.O_WRONLY, 0)
	m.lab.must(err)
	defer memory.Close()

	moved := binary.LittleEndian.AppendUint32(nil, uint32(secondsFrom1885To1970+by.Seconds()))
	for offset := range len(code) - len(moved) {
		if binary.LittleEndian.Uint32(code[offset:]) == secondsFrom1885To1970 {
			_, err := memory.WriteAt(moved, int64(text.Addr)+int64(offset))
			m.lab.must(err)
		}
	}
}

func (m *member) dial() {
	reconnect := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, MaxDelay: time.Second}, MinConnectTimeout: callTimeout}

	var err error
	m.conn, err = grpc.NewClient(m.address+":2379", grpc.WithTransportCredentials(credentials.NewTLS(m.lab.tls)), grpc.WithConnectParams(reconnect), grpc.WithNoProxy())
	m.lab.must(err)
	m.http = &http.Client{Transport: &http.Transport{TLSClientConfig: m.lab.tls.Clone()}, Timeout: callTimeout}
}

// call sends one request, without the retries of etcd's client.
func call[Request, Response any](method func(context.Context, Request, ...grpc.CallOption) (Response, error), request Request) (Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return method(ctx, request)
}

func (m *member) status() (*pb.StatusResponse, error) {
	return call(pb.NewMaintenanceClient(m.conn).Status, &pb.StatusRequest{})
}

func (m *member) id() (id uint64) {
	m.lab.await("the ID of "+m.name, func() error {
		status, err := m.status()
		id = status.GetHeader().GetMemberId()
		return err
	})
	return id
}

// read is linearizable, so it needs a quorum.
func (m *member) read() error {
	_, err := call(pb.NewKVClient(m.conn).Range, &pb.RangeRequest{Key: []byte("health")})
	return err
}

func (m *member) put(key string, value []byte) error {
	_, err := call(pb.NewKVClient(m.conn).Put, &pb.PutRequest{Key: []byte(key), Value: value})
	return err
}

// probe times a request to a peer's port, from the member's machine and with its certificate.
func (m *member) probe(peer *member) (time.Duration, error) {
	certificate, err := tls.LoadX509KeyPair(m.lab.path(m.name+"-peer.crt"), m.lab.path(m.name+"-peer.key"))
	if err != nil {
		return 0, err
	}
	conn, err := dialFrom(m.name, peer.address+":2380")
	if err != nil {
		return 0, err
	}

	secure := tls.Client(conn, &tls.Config{RootCAs: m.lab.tls.RootCAs, ServerName: peer.address, Certificates: []tls.Certificate{certificate}})
	defer secure.Close()
	_ = secure.SetDeadline(time.Now().Add(callTimeout))
	if err := secure.Handshake(); err != nil {
		return 0, err
	}

	sent := time.Now()
	if _, err := io.WriteString(secure, "GET /raft/probing HTTP/1.0\r\n\r\n"); err != nil {
		return 0, err
	}
	_, err = secure.Read(make([]byte, 1))
	return time.Since(sent), err
}

// metric returns the value of a series without labels.
func (m *member) metric(series string) (float64, error) {
	response, err := m.http.Get(m.clientURL() + "/metrics")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	page, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(page)) {
		if value, ok := strings.CutPrefix(line, series+" "); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s has no metric %s", m, series)
}
