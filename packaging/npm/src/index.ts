import { execFile, spawn } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

export const program: string = join(__dirname, "bin", "moldau");

export interface Options {
  /** The default is 1, unless the file of `apply` needs more. */
  nodes?: 1 | 3;
  /** Names, and their numbers of partitions. */
  topics?: Record<string, number>;
  /** Keys of server.properties. */
  config?: Record<string, string | number | boolean>;
  /** A file for `moldau apply`, with topics, users, ACLs and more. */
  apply?: string;
  /** The port of node 1. Further nodes take the next ones. The default is free ports. */
  port?: number;
  /** Keeps the folder with the nodes' data and logs. */
  keep?: boolean;
  /** Turns on the built-in schema registry. */
  schemaRegistry?: boolean;
  /** Clients must log in, and the ACLs of `apply` are enforced. */
  logins?: boolean;
}

/** Which requests a rule hits. */
export interface Match {
  /** How many, on all nodes together. The default is 1, and Infinity means all. */
  count?: number;
  topic?: string;
  group?: string;
  clientId?: string;
}

export interface Rule {
  /** How many requests it has hit so far. */
  fired(): Promise<number>;
  clear(): Promise<void>;
}

/** For the constructor of KafkaJS, and of Confluent's client that resembles it. */
export interface Login {
  brokers: string[];
  sasl:
    | { mechanism: "plain"; username: string; password: string }
    | { mechanism: "scram-sha-256"; username: string; password: string }
    | { mechanism: "scram-sha-512"; username: string; password: string };
}

/** One or three nodes, numbered from 1. Each promise resolves once the action has taken effect. */
export interface Cluster {
  bootstrapServers: string;
  brokers: string[];
  console: string | null;
  /** Null if the registry is off. */
  schemaRegistryUrl: string | null;
  folder: string;
  kill(node: number): Promise<void>;
  stop(node: number): Promise<void>;
  start(node: number): Promise<void>;
  pause(node: number): Promise<void>;
  resume(node: number): Promise<void>;
  /** The settings of a user of `apply`. `moldau-run` is a super user. */
  login(user: string): Login;
  /** The next requests of an API, such as "Produce", get the error and have no effect. */
  fail(api: string, error: string | number, match?: Match): Promise<Rule>;
  delay(api: string, milliseconds: number, match?: Match): Promise<Rule>;
  /** The node carries the request out, and closes the connection instead of responding. */
  dropResponse(api: string, match?: Match): Promise<Rule>;
  /** Resolves to the new leader. */
  moveLeader(topic: string, options?: { partition?: number; to?: number }): Promise<number>;
  /** Removes the members that match, by default all. Resolves to their ids. */
  expireMember(group: string, options?: { memberId?: string; clientId?: string }): Promise<string[]>;
  /** Ends all nodes and deletes their data, unless `keep` is set. */
  close(): Promise<void>;
}

const ELSEWHERE = `Run the container image instead: see ${join(__dirname, "docs", "start", "containers.md")}`;

/** The package installs on every machine, but its program runs only on one kind. */
function checkMachine(): void {
  const manifest = readFileSync(join(__dirname, "package.json"), "utf8");
  const { cpu } = (JSON.parse(manifest) as { config: { cpu: string } }).config;
  if (process.platform === "linux" && process.arch === cpu) return;
  const machine = `${process.platform} on ${process.arch}`;
  throw new Error(`This package of Moldau needs Linux on ${cpu}, and this machine is ${machine}. ${ELSEWHERE}`);
}

/** The kernel reports ENOENT also if the program exists and its loader does not, as on Alpine. */
function explained(error: NodeJS.ErrnoException): Error {
  if (error.code !== "ENOENT") return error;
  return new Error(`Cannot run ${program}, which needs a Linux with glibc. ${ELSEWHERE}`, { cause: error });
}

type Value = string | number | boolean;

/** JavaScript has no compiler to find a misspelt option, and a test would pass without it. */
function checkKeys(options: unknown, known: string[]): void {
  const list = known.join(", ");
  if (typeof options !== "object" || options === null) throw new TypeError(`give an object with some of: ${list}`);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown !== undefined) throw new TypeError(`there is no option ${unknown}; the options are: ${list}`);
}

/** Runs an action of `moldau playground`. Each option's name loses its capitals, as in --client-id. */
async function playground<Row>(
  folder: string,
  action: string,
  words: Value[],
  options: Record<string, Value | undefined> = {},
): Promise<[Row, ...Row[]]> {
  const given = Object.entries(options)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name.replace(/[A-Z]/g, "-$&").toLowerCase()}=${String(value)}`);
  const line = ["playground", action, `--dir=${folder}`, "--format=json", ...given, "--", ...words.map(String)];
  const { stdout } = await promisify(execFile)(program, line).catch((error: unknown) => {
    const { stderr, message } = error as Error & { stderr?: string };
    throw new Error(stderr?.trim() || message, { cause: error });
  });
  return JSON.parse(stdout) as [Row, ...Row[]];
}

async function addRule(folder: string, action: string, words: Value[], match: Match = {}): Promise<Rule> {
  checkKeys(match, ["count", "topic", "group", "clientId"]);
  const always = match.count === Infinity ? { count: undefined, always: true } : {};
  const [{ id }] = await playground<{ id: number }>(folder, action, words, { ...match, ...always });
  return {
    fired: async () => (await playground<{ fired: number }>(folder, "faults", [id]))[0].fired,
    async clear() {
      await playground(folder, "clear-faults", [id]);
    },
  };
}

function readLogin(folder: string | null, user: string): Login {
  if (folder === null) throw new Error("the nodes have no logins; pass logins: true to start");
  const file = join(folder, `${user.replace(/[%/]/g, encodeURIComponent)}.json`);
  if (!existsSync(file)) throw new Error(`the applied files have neither a user ${user} nor an ACL for one`);
  type Key = "bootstrap.servers" | "sasl.mechanism" | "sasl.username" | "sasl.password";
  const settings = JSON.parse(readFileSync(file, "utf8")) as Record<Key, string>;
  return {
    brokers: settings["bootstrap.servers"].split(","),
    sasl: {
      mechanism: settings["sasl.mechanism"].toLowerCase() as Login["sasl"]["mechanism"],
      username: settings["sasl.username"],
      password: settings["sasl.password"],
    },
  };
}

/** Starts a temporary broker or cluster. It ends with this process at the latest, and does not keep it alive. */
export async function start(given: Options = {}): Promise<Cluster> {
  checkMachine();
  checkKeys(given, ["nodes", "topics", "config", "apply", "port", "keep", "schemaRegistry", "logins"]);
  const { nodes, topics = {}, config = {}, apply, port, keep, schemaRegistry, logins } = given;
  const options = [
    ...(nodes === undefined ? [] : [`--nodes=${nodes}`]),
    ...Object.entries(topics).map(([name, partitions]) => `--topic=${name}:${partitions}`),
    ...Object.entries(config).map(([key, value]) => `--override=${key}=${String(value)}`),
    ...(apply === undefined ? [] : ["--apply", apply]),
    ...(port === undefined ? [] : [`--port=${port}`]),
    ...(keep ? ["--keep"] : []),
    ...(schemaRegistry ? ["--schema-registry"] : []),
    ...(logins ? ["--logins"] : []),
  ];
  const child = spawn(program, ["run", ...options], { stdio: ["ignore", "pipe", "pipe"], detached: true });
  const ended = new Promise((resolve) => child.once("exit", resolve));
  let errors = "";
  const line = await new Promise<string>((resolve, reject) => {
    child.stderr.setEncoding("utf8").on("data", (text: string) => (errors += text));
    child.once("error", (error) => reject(explained(error)));
    child.once("close", () => reject(new Error(errors.trim() || "moldau run has ended")));
    createInterface(child.stdout).once("line", resolve);
  });
  process.stderr.write(errors); // warnings, such as of a misspelt key
  child.stderr.removeAllListeners("data").on("data", (text: string) => process.stderr.write(text));
  for (const handle of [child, child.stdout as Socket, child.stderr as Socket]) handle.unref();

  const addresses = JSON.parse(line) as {
    bootstrap_server: string;
    console: string | null;
    schema_registry_url: string | null;
    logins: string | null;
    folder: string;
  };
  const { folder } = addresses;
  const control = (action: string) => async (node: number) => {
    await playground(folder, action, [node]);
  };
  return {
    bootstrapServers: addresses.bootstrap_server,
    brokers: addresses.bootstrap_server.split(","),
    console: addresses.console,
    schemaRegistryUrl: addresses.schema_registry_url,
    folder,
    kill: control("kill"),
    stop: control("stop"),
    start: control("start"),
    pause: control("pause"),
    resume: control("resume"),
    login: (user) => readLogin(addresses.logins, user),
    fail: (api, error, match) => addRule(folder, "fail", [api, error], match),
    delay: (api, milliseconds, match) => addRule(folder, "delay", [api, milliseconds / 1000], match),
    dropResponse: (api, match) => addRule(folder, "drop-response", [api], match),
    moveLeader: async (topic, which) =>
      (await playground<{ leader: number }>(folder, "move-leader", [topic], which))[0].leader,
    expireMember: async (group, which) =>
      (await playground<{ member_id: string }>(folder, "expire-member", [group], which)).map((row) => row.member_id),
    async close() {
      child.ref();
      child.kill();
      await ended;
    },
  };
}
