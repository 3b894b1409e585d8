import { useContext, useMemo } from "preact/hooks";
import { queryText } from "../lib/address";
import { type Rights, rightsOf } from "../lib/rights";
import { topicPath } from "./client";
import { ConsoleContext } from "./context";
import type { Api } from "./types";
import { usePoll } from "./use_poll";

const INTERVAL_MS = 60_000;

export function useRights(path: string, resource: string, restriction: string | null): Rights {
  const { data, error } = usePoll<Api["Permissions"]>(path, INTERVAL_MS);
  const failed = error !== undefined;
  return useMemo(
    () => rightsOf(resource, data?.denied ?? (failed ? [] : undefined), restriction),
    [resource, data, failed, restriction],
  );
}

export function useTopicRights(topic: string): Rights {
  return useRights(topicPath(topic, "/permissions"), "this topic", useContext(ConsoleContext).restriction);
}

export function useGroupRights(id: string): Rights {
  return useRights(`/group/permissions${queryText({ id })}`, "this group", useContext(ConsoleContext).restriction);
}
