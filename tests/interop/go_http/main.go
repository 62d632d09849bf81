// Go's net/http with HTTP/2 as applications use it, with small reads: a server that echoes a body, or a client that checks the echo.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand"
	"net/http"
	"os"
)

var (
	address = flag.String("address", "", "of the server")
	cert    = flag.String("cert", "", "makes it the server")
	key     = flag.String("key", "", "of the certificate")
	ca      = flag.String("ca", "", "whom the client trusts")
	step    = flag.Int("step", 4096, "bytes of a read")
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func read(from io.Reader) ([]byte, error) {
	var all bytes.Buffer
	_, err := io.CopyBuffer(struct{ io.Writer }{&all}, struct{ io.Reader }{from}, make([]byte, *step))
	return all.Bytes(), err
}

func echo(w http.ResponseWriter, r *http.Request) {
	body, err := read(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("X-Protocol", r.Proto)
	w.Write(body)
}

func ask() {
	pem, err := os.ReadFile(*ca)
	must(err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	sent := make([]byte, 20<<20)
	rand.New(rand.NewSource(1)).Read(sent)
	answer, err := client.Post("https://"+*address+"/", "application/octet-stream", bytes.NewReader(sent))
	must(err)
	got, err := read(answer.Body)
	must(err)
	fmt.Println(answer.StatusCode, answer.Proto, answer.Header.Get("X-Protocol"), bytes.Equal(got, sent))
}

func main() {
	flag.Parse()
	if *cert != "" {
		must(http.ListenAndServeTLS(*address, *cert, *key, http.HandlerFunc(echo)))
	}
	ask()
}
