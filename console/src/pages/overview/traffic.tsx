import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { FAST_PACE_MS } from "../../api/context";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { bytes, compact, duration } from "../../lib/format";
import { type Rates, ratesBetween } from "../../lib/rates";
import { Card } from "../../parts/layout";
import { Plot, type Sample, useHistory, withSample } from "../../parts/plot";
import { Loaded, Warnings } from "../../parts/states";

interface Reading {
  atMs: number;
  rates: Rates | null;
}

function pastReading(point: Api["TrafficHistory"]["points"][number], atMs: number): Reading {
  const { records_in: recordsIn, bytes_in: bytesIn, bytes_out: bytesOut, p50_ms: p50Ms, p99_ms: p99Ms } = point;
  return { atMs, rates: { recordsIn, bytesIn, bytesOut, p50Ms, p99Ms } };
}

function Plots({ traffic }: { traffic: Api["Traffic"] }): VNode {
  const [live, setLive] = useState<Reading[]>([]);
  const history = usePoll<Api["TrafficHistory"]>("/traffic/history", null).data;
  const readings = useHistory(history?.points, pastReading, live);
  const earlier = useRef(traffic);
  useEffect(() => {
    if (earlier.current === traffic) return;
    const rates = ratesBetween(earlier.current.brokers, traffic.brokers);
    earlier.current = traffic;
    setLive((all) => withSample(all, { atMs: Date.now(), rates }));
  }, [traffic]);

  const samples = (...keys: (keyof Rates)[]): Sample[] =>
    readings.map(({ atMs, rates }) => ({ atMs, values: keys.map((key) => rates?.[key] ?? null) }));
  return (
    <>
      {traffic.warnings.length === 0 && <Warnings warnings={history?.warnings} />}
      <div class="columns">
        <Card title="Throughput">
          <Plot
            binary
            series={["In", "Out"]}
            format={(value) => `${bytes(value)}/s`}
            samples={samples("bytesIn", "bytesOut")}
          />
        </Card>
        <Card title="Records">
          <Plot series={["In"]} format={(value) => `${compact(value)}/s`} samples={samples("recordsIn")} />
        </Card>
        <Card title="Produce latency">
          <Plot series={["p50", "p99"]} format={duration} samples={samples("p50Ms", "p99Ms")} />
        </Card>
      </div>
    </>
  );
}

export function Traffic(): VNode {
  const traffic = usePoll<Api["Traffic"]>("/traffic", FAST_PACE_MS);
  const content = <Loaded from={traffic}>{(data) => <Plots traffic={data} />}</Loaded>;
  return traffic.data ? content : <Card title="Traffic">{content}</Card>;
}
