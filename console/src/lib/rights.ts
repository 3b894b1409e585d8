// Why a user may not do something. An operation counts as allowed until it is known to be denied: the brokers decide anyway.
import type { Api } from "../api/types";
import { capitalized } from "./format";

export type Operation = Api["Permissions"]["denied"][number];

export interface Rights {
  /** False until there is a response or an error. */
  settled: boolean;
  denies: (operation: Operation) => boolean;
  /** The reason against a change or a read of records that needs this operation, or null. */
  refusal: (operation: Operation) => string | null;
}

/** `resource` completes "You need Read on". `restriction` is the session's. */
export function rightsOf(resource: string, denied: Operation[] | undefined, restriction: string | null): Rights {
  const denies = (operation: Operation): boolean => denied?.includes(operation) ?? false;
  const nameOf = (operation: Operation): string => operation.toLowerCase().split("_").map(capitalized).join("");
  return {
    settled: denied !== undefined,
    denies,
    refusal: (operation) => restriction ?? (denies(operation) ? `You need ${nameOf(operation)} on ${resource}.` : null),
  };
}
