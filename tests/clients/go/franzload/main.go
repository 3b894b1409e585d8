// franzload BOOTSTRAP TOPIC RATE is the producer of bench/app_load.py, with franz-go and its default settings.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"moldau/tests/clients/steps"
)

const burst = 10 // records between two pauses

func main() {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.DefaultProduceTopic(os.Args[2]))
	steps.Check(err)
	ctx := context.Background()
	steps.Check(client.ProduceSync(ctx, kgo.StringRecord("first")).FirstErr())
	input, stop := context.WithCancel(ctx)
	go func() {
		_, _ = io.ReadAll(os.Stdin)
		stop()
	}()
	fmt.Println("ready")
	var samples strings.Builder // franz-go calls one promise at a time
	ticker := time.NewTicker(burst * time.Second / time.Duration(steps.Number(os.Args[3])))
	for key := 0; input.Err() == nil; <-ticker.C {
		for range burst {
			key++
			sent := time.Now()
			client.Produce(ctx, &kgo.Record{Key: []byte(strconv.Itoa(key)), Value: make([]byte, 300)}, func(_ *kgo.Record, err error) {
				steps.Check(err)
				fmt.Fprintf(&samples, "%de-6 %de-6\n", sent.UnixMicro(), time.Since(sent).Microseconds())
			})
		}
	}
	steps.Check(client.Flush(ctx))
	fmt.Print(samples.String())
}
