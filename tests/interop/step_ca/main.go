// step-ca without its cloud and hardware key stores, which take minutes to compile.
package main

import (
	"context"
	"flag"
	"log"
	"net"

	"github.com/smallstep/certificates/acme"
	"github.com/smallstep/certificates/authority/config"
	"github.com/smallstep/certificates/ca"
	_ "github.com/smallstep/certificates/cas/softcas"
	_ "go.step.sm/crypto/kms/softkms"
)

func main() {
	resolver := flag.String("resolver", "", "address of the DNS server")
	flag.IntVar(&acme.InsecurePortHTTP01, "acme-http-port", 0, "port for http-01")
	flag.IntVar(&acme.InsecurePortTLSALPN01, "acme-tls-port", 0, "port for tls-alpn-01")
	flag.Parse()
	net.DefaultResolver.PreferGo = true
	net.DefaultResolver.Dial = func(_ context.Context, network, _ string) (net.Conn, error) {
		return net.Dial(network, *resolver)
	}
	settings, err := config.LoadConfiguration(flag.Arg(0))
	if err != nil {
		log.Fatal(err)
	}
	server, err := ca.New(settings)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(server.Run())
}
