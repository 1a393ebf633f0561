# Build the program first: CGO_ENABLED=0 go build -o cmd/client/client ./cmd/client
FROM scratch
COPY client /client
ENTRYPOINT ["/client"]
