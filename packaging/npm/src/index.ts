import { execFile, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

export const program: string = join(__dirname, "bin", "moldau");

export interface Options {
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
}

/** One or three nodes, numbered from 1. Each promise resolves once the action has taken effect. */
export interface Cluster {
  bootstrapServers: string;
  brokers: string[];
  console: string | null;
  /** Null if the registry is off. With three nodes, three URLs separated by commas. */
  schemaRegistryUrl: string | null;
  folder: string;
  kill(node: number): Promise<void>;
  stop(node: number): Promise<void>;
  start(node: number): Promise<void>;
  pause(node: number): Promise<void>;
  resume(node: number): Promise<void>;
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

/** Starts a temporary broker or cluster. It ends with this process at the latest, and does not keep it alive. */
export async function start({
  nodes = 1,
  topics = {},
  config = {},
  apply,
  port,
  keep,
  schemaRegistry,
}: Options = {}): Promise<Cluster> {
  checkMachine();
  const options = [
    `--nodes=${nodes}`,
    ...Object.entries(topics).map(([name, partitions]) => `--topic=${name}:${partitions}`),
    ...Object.entries(config).map(([key, value]) => `--override=${key}=${String(value)}`),
    ...(apply === undefined ? [] : ["--apply", apply]),
    ...(port === undefined ? [] : [`--port=${port}`]),
    ...(keep ? ["--keep"] : []),
    ...(schemaRegistry ? ["--schema-registry"] : []),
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
    folder: string;
  };
  const control = (action: string) => async (node: number) => {
    await promisify(execFile)(program, ["playground", action, String(node), "--dir", addresses.folder]);
  };
  return {
    bootstrapServers: addresses.bootstrap_server,
    brokers: addresses.bootstrap_server.split(","),
    console: addresses.console,
    schemaRegistryUrl: addresses.schema_registry_url,
    folder: addresses.folder,
    kill: control("kill"),
    stop: control("stop"),
    start: control("start"),
    pause: control("pause"),
    resume: control("resume"),
    async close() {
      child.ref();
      child.kill();
      await ended;
    },
  };
}
