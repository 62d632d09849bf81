// An HTTP/3 load with quic-go. It prints its totals as a line of JSON for each line of input, and at its end.
// Without -n and -t, it runs until its input ends.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

var (
	url         = flag.String("url", "", "what to request")
	address     = flag.String("address", "", "IP:PORT to connect to")
	ca          = flag.String("ca", "", "PEM file of the CA")
	connections = flag.Int("c", 1, "connections")
	streams     = flag.Int("m", 1, "concurrent requests on each")
	total       = flag.Int64("n", 0, "number of requests")
	duration    = flag.Duration("t", 0, "time to run")
	pause       = flag.Duration("pause", 0, "between requests")
	timeout     = flag.Duration("timeout", 30*time.Second, "of a request")
	keepAlive   = flag.Duration("keepalive", 0, "between PINGs")
	post        = flag.Int("post", 0, "size of a POST body, which cannot be replayed and must be echoed")
	fresh       = flag.Bool("fresh", false, "a new connection for each request")
	idle        = flag.Bool("idle", false, "one request on each connection, which then stays open until the input ends")
)

const failuresMax = 100

type failure struct {
	ID    string `json:"id"`
	Error string `json:"error"`
}

var (
	begun, dials atomic.Int64
	stopped      atomic.Bool
	mutex        sync.Mutex // of the rest
	times        []float64  // of the successful requests, in ms
	failures     = []failure{}
	started      = time.Now()
)

func exchange(transport *http3.Transport, id string) error {
	ctx, cancel := context.WithTimeout(context.Background(), *timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, "GET", *url, nil)
	if err != nil {
		return err
	}
	var received bytes.Buffer
	var sent []byte
	sink := io.Discard
	if *post > 0 {
		sent = bytes.Repeat([]byte(id), *post/len(id)+1)[:*post]
		request.Method, request.Body, request.ContentLength = "POST", io.NopCloser(bytes.NewReader(sent)), int64(*post)
		request.Header.Set("X-Id", id)
		sink = &received
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if n, err := io.Copy(sink, response.Body); err != nil {
		return fmt.Errorf("after %d bytes of the body: %w", n, err)
	}
	if response.StatusCode != 200 || !bytes.Equal(received.Bytes(), sent) {
		return fmt.Errorf("status %d, or another body", response.StatusCode)
	}
	return nil
}

// Returns false if no more requests are due.
func send(transport *http3.Transport) bool {
	n := begun.Add(1)
	if stopped.Load() || (*total > 0 && n > *total) {
		return false
	}
	id, start := strconv.Itoa(os.Getpid())+"-"+strconv.FormatInt(n, 10), time.Now()
	err := exchange(transport, id)
	mutex.Lock()
	defer mutex.Unlock()
	if err == nil {
		times = append(times, time.Since(start).Seconds()*1000)
	} else {
		failures = append(failures, failure{id, err.Error()})
	}
	return len(failures) < failuresMax
}

func report(isLast bool) {
	mutex.Lock()
	defer mutex.Unlock()
	totals := map[string]any{"requests": len(times), "failures": failures, "dials": dials.Load()}
	if isLast && len(times) > 0 {
		slices.Sort(times)
		totals["rps"] = float64(len(times)) / time.Since(started).Seconds()
		totals["p50"], totals["p99"] = times[len(times)/2], times[len(times)*99/100]
	}
	json.NewEncoder(os.Stdout).Encode(totals)
}

func newTransport(config *tls.Config) *http3.Transport {
	return &http3.Transport{
		TLSClientConfig:    config,
		DisableCompression: true,
		QUICConfig:         &quic.Config{HandshakeIdleTimeout: *timeout, MaxIdleTimeout: 2 * time.Minute, KeepAlivePeriod: *keepAlive},
		Dial: func(ctx context.Context, _ string, tlsConfig *tls.Config, quicConfig *quic.Config) (*quic.Conn, error) {
			dials.Add(1)
			return quic.DialAddr(ctx, *address, tlsConfig, quicConfig)
		},
	}
}

func main() {
	flag.Parse()
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	if text, err := os.ReadFile(*ca); err != nil || !config.RootCAs.AppendCertsFromPEM(text) {
		log.Fatalf("-ca %s has no certificate: %v", *ca, err)
	}
	if *duration > 0 {
		time.AfterFunc(*duration, func() { stopped.Store(true) })
	}
	inputEnded := make(chan struct{})
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			report(false)
		}
		stopped.Store(true)
		close(inputEnded)
	}()
	var running sync.WaitGroup
	for range *connections {
		transport := newTransport(config)
		defer transport.Close()
		if *idle {
			send(transport)
			continue
		}
		for range *streams {
			running.Go(func() {
				for send(transport) {
					time.Sleep(*pause)
					if *fresh {
						transport.CloseIdleConnections()
					}
				}
			})
		}
	}
	running.Wait()
	if *idle {
		<-inputEnded
	}
	report(true)
}
