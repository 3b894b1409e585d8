// The controller's state machines, laid out. A browser test compares their transitions with the controller's own tables.
import type { Tone } from "../../parts/states";

export interface State {
  name: string;
  label: string;
  x: number;
  y: number;
  /** While its count is above 0. A state without a tone is not counted: nothing stays in it. */
  tone?: Tone;
}

export interface Machine {
  width: number;
  height: number;
  states: State[];
  transitions: [from: State, to: State, when: string][];
}

function partitionMachine(): Machine {
  const none: State = { name: "NonExistentPartition", label: "Nonexistent", x: 80, y: 70 };
  const fresh: State = { name: "NewPartition", label: "New", x: 320, y: 70 };
  const online: State = { name: "OnlinePartition", label: "Online", x: 320, y: 220, tone: "good" };
  const offline: State = { name: "OfflinePartition", label: "Offline", x: 80, y: 220, tone: "bad" };
  return {
    width: 400,
    height: 320,
    states: [none, fresh, online, offline],
    transitions: [
      [none, fresh, "the partition gets its replicas"],
      [fresh, online, "one of its replicas is on an active broker"],
      [online, online, "the leader or the ISR changes"],
      [offline, online, "an election finds a leader"],
      [online, offline, "no replica can lead"],
      [offline, offline, "the assignment or the ISR changes"],
      [online, none, "the topic is deleted"],
      [offline, none, "the topic is deleted"],
    ],
  };
}

function replicaMachine(): Machine {
  const none: State = { name: "NonExistentReplica", label: "Nonexistent", x: 80, y: 28 };
  const fresh: State = { name: "NewReplica", label: "New", x: 320, y: 28, tone: "info" };
  const online: State = { name: "OnlineReplica", label: "Online", x: 560, y: 28, tone: "good" };
  const offline: State = { name: "OfflineReplica", label: "Offline", x: 560, y: 160, tone: "bad" };
  const started: State = { name: "ReplicaDeletionStarted", label: "Deletion started", x: 560, y: 292, tone: "info" };
  const deleted: State = { name: "ReplicaDeletionSuccessful", label: "Deletion successful", x: 80, y: 292 };
  const blocked: State = {
    name: "ReplicaDeletionIneligible",
    label: "Deletion ineligible",
    x: 300,
    y: 160,
    tone: "warn",
  };
  return {
    width: 640,
    height: 320,
    states: [none, fresh, online, offline, started, deleted, blocked],
    transitions: [
      [none, fresh, "its partition is created, a reassignment adds it, or it fills a placeholder"],
      [fresh, online, "it joins the ISR; at once if no reassignment has added it"],
      [online, fresh, "it leaves the ISR during its reassignment"],
      [fresh, offline, "its broker is fenced or shuts down, or it is removed"],
      [offline, online, "its broker is unfenced"],
      [offline, fresh, "its broker is unfenced before it ever joined the ISR"],
      [online, offline, "its broker is fenced or shuts down, or it is removed"],
      [offline, started, "it is removed, and its broker is active"],
      [offline, blocked, "it is removed, and its broker is down"],
      [started, blocked, "its broker goes down before it has applied the removal"],
      [started, deleted, "its broker has applied the removal"],
      [deleted, none, "at once"],
      [blocked, none, "its broker returns and removes the log"],
    ],
  };
}

export const PARTITION_MACHINE = partitionMachine();
export const REPLICA_MACHINE = replicaMachine();

/** How a state that the API names is shown. */
export function describeState(name: string): { label: string; tone: Tone } {
  const state = [...PARTITION_MACHINE.states, ...REPLICA_MACHINE.states].find((one) => one.name === name);
  return { label: state?.label ?? name, tone: state?.tone ?? "plain" };
}
