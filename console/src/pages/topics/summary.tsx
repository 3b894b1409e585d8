// The figures above a topic's tabs. It requests nothing that is known to be denied, because brokers log each denial.
import type { VNode } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { topicPath } from "../../api/client";
import { ConsoleContext } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { queryText } from "../../lib/address";
import { bytes, compact, integer, UNKNOWN } from "../../lib/format";
import type { Rights } from "../../lib/rights";
import { Facts } from "../../parts/layout";
import { rateBetween, retentionOf } from "./facts";
import { TopicStatus } from "./topics";

const RATE_READINGS = 5;

function Hidden({ needs }: { needs: string }): VNode {
  return (
    <span class="muted" title={`You need ${needs}.`}>
      Hidden
    </span>
  );
}

function Retention({ topic }: { topic: string }): VNode {
  const configs = usePoll<Api["ConfigList"]>(topicPath(topic, "/configs")).data?.configs;
  return <>{configs ? retentionOf(Object.fromEntries(configs.map(({ name, value }) => [name, value]))) : UNKNOWN}</>;
}

function mirrorFacts(mirror: Api["TopicSummary"]["mirror"]): [string, string][] {
  if (!mirror) return [];
  return [
    ["Read-only mirror", `${mirror.name}: ${mirror.state.toLowerCase()}`],
    ["Behind the source", integer(mirror.lag)],
  ];
}

function useRate(summary: Api["TopicSummary"] | undefined): number | null {
  const readings = useRef<Api["TopicSummary"][]>([]);
  const [rate, setRate] = useState<number | null>(null);
  useEffect(() => {
    const [oldest] = readings.current;
    setRate(oldest && summary ? rateBetween(oldest, summary) : null);
    readings.current = summary ? [...readings.current, summary].slice(-RATE_READINGS) : [];
  }, [summary]);
  return rate;
}

export function TopicSummary({ topic, rights }: { topic: string; rights: Rights }): VNode {
  const size = !useContext(ConsoleContext).cluster.denies("DESCRIBE");
  const { data, error } = usePoll<Api["TopicSummary"]>(topicPath(topic, `/summary${queryText({ size })}`));
  const summary = error ? undefined : data; // old figures must not look current
  const rate = useRate(summary);
  const retention = rights.denies("DESCRIBE_CONFIGS") ? (
    <Hidden needs="DescribeConfigs on this topic" />
  ) : (
    <Retention topic={topic} />
  );
  return (
    <Facts
      facts={[
        ["Size on disk", size ? bytes(summary?.size_bytes ?? null) : <Hidden needs="Describe on the cluster" />],
        ["Records in", rate === null ? UNKNOWN : `${compact(rate)}/s`],
        ["Retention", rights.settled ? retention : UNKNOWN],
        ["Partitions", integer(summary?.partitions)],
        ["Replicas", integer(summary?.replication_factor)],
        [
          "Status",
          summary ? <TopicStatus topic={{ ...summary, unconfirmed: summary.warnings.length > 0 }} /> : UNKNOWN,
        ],
        ...mirrorFacts(summary?.mirror),
      ]}
    />
  );
}
