// The words of the overview's health box.
import type { Api } from "../../api/types";
import { counted } from "../../lib/format";

export interface Verdict {
  headline: string;
  /** A count in the headline is the length of this list. */
  problems: string[];
  /** Not a problem: the cluster can be healthy with it. */
  warning?: string | undefined;
}

const lists = new Intl.ListFormat("en-GB");

/** A reason has its node's id only in the message. One with other words stays in the list. */
const FENCED = /^broker (\d+) is fenced$/;

function unhealthy(messages: string[]): Verdict {
  const down = messages.flatMap((message) => FENCED.exec(message)?.[1] ?? []);
  if (!down.length) return { headline: `The cluster has ${counted(messages.length, "problem")}.`, problems: messages };
  return {
    headline: down.length === 1 ? `Broker ${down.join()} is down.` : `Brokers ${lists.format(down)} are down.`,
    problems: messages.filter((message) => !FENCED.test(message)),
  };
}

export function verdictOf(health: Api["Health"]): Verdict {
  const problems = health.reasons.map(({ message }) => message);
  const warning = health.placeholders
    ? `${counted(health.placeholders, "placeholder")} will hold no data until a broker joins.`
    : undefined;
  const saying = (headline: string): Verdict => ({ headline, problems, warning });
  if (health.controller === null)
    return saying("The cluster has no working controller, so the state of brokers and partitions is unknown.");
  if (!health.healthy) return { ...unhealthy(problems), warning };
  if (warning) return saying("The cluster is healthy, with a warning.");
  return saying(
    `The cluster is healthy, with ${counted(health.brokers ?? 0, "broker")} and ${counted(health.partitions ?? 0, "partition")}.`,
  );
}
