import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Api } from "../../api/types";
import { usePoll } from "../../api/use_poll";
import { queryText } from "../../lib/address";
import { compact } from "../../lib/format";
import { Plot, type Sample, useHistory, withSample } from "../../parts/plot";

function pastLag({ lag }: Api["LagHistory"]["points"][number], atMs: number): Sample {
  return { atMs, values: [lag] };
}

export function LagPlot({ group }: { group: Api["Group"] }): VNode {
  const [live, setLive] = useState<Sample[]>([]);
  useEffect(() => setLive((all) => withSample(all, { atMs: Date.now(), values: [group.lag] })), [group]);
  const history = usePoll<Api["LagHistory"]>(`/group/history${queryText({ id: group.id })}`, null).data;
  const samples = useHistory(history?.points, pastLag, live);
  return <Plot series={["Records behind"]} format={compact} samples={samples} />;
}
