// Writes a key, syncs its endpoints and prints them. Once its input has ended, it prints the value of the key.
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func must[T any](value T, err error) T {
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	return value
}

func main() {
	ctx := context.Background()
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:], Username: "root", Password: "unused"}))
	must(client.Put(ctx, "key", "kept"))
	must(0, client.Sync(ctx))
	fmt.Println(client.Endpoints())
	must(io.ReadAll(os.Stdin))
	fmt.Println(string(must(client.Get(ctx, "key")).Kvs[0].Value))
}
