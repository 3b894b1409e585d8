// franzcopy BOOTSTRAP SOURCE TARGET GROUP COUNT copies COUNT records in transactions, with the group's offsets. It aborts every
// third transaction, after which franz-go continues at the committed offsets.
package main

import (
	"context"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"moldau/tests/clients/steps"
)

func main() {
	source, target, group, count := os.Args[2], os.Args[3], os.Args[4], steps.Number(os.Args[5])
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.TransactionalID(group),
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(source), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.RequireStableFetchOffsets())
	steps.Check(err)
	defer session.Close()
	ctx := context.Background()
	for transactions := 1; count > 0; transactions++ {
		fetches := session.PollRecords(ctx, 10)
		steps.Check(fetches.Err())
		steps.Check(session.Begin())
		for _, r := range fetches.Records() {
			steps.Check(session.ProduceSync(ctx, &kgo.Record{Topic: target, Value: r.Value}).FirstErr())
		}
		committed, err := session.End(ctx, kgo.TransactionEndTry(transactions%3 != 0))
		steps.Check(err)
		if committed {
			count -= fetches.NumRecords()
		}
	}
}
