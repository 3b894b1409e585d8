import { useMemo } from "preact/hooks";
import { type Lag, LagSamples, type Trend, trendOf } from "./trend";

/** It outlasts the pages, so a group that the overview calls growing is growing on its own page too. */
const samples = new LagSamples();

type Group = Lag & { id: string };

/** Takes a sample of each new response. With `topic`, the lags count only that topic. */
export function useTrends(response: Group | Group[] | undefined, topic = ""): (group: Group) => Trend {
  return useMemo(() => {
    const key = ({ id }: Group): string => `${topic}/${id}`;
    samples.add(
      performance.now(),
      [response ?? []].flat().map((group) => [key(group), group.lag]),
    );
    return (group) => trendOf(group, samples.of(key(group)));
  }, [response, topic]);
}
