# Build the program first: CGO_ENABLED=0 go build -o cmd/server/server ./cmd/server
FROM scratch
COPY server /server
ENTRYPOINT ["/server"]
