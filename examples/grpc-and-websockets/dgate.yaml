sites:
  http://localhost:
    /helloworld.Greeter/**: h2c://127.0.0.1:50051
    /chat: ws://127.0.0.1:9001

proxy:
  enable_h2c: true # plaintext gRPC uses HTTP/2 with prior knowledge; an HTTPS site does not need this
