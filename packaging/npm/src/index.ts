import { execFile, spawn } from "node:child_process";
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
}

/** One or three nodes, numbered from 1. Each promise resolves once the action has taken effect. */
export interface Cluster {
  bootstrapServers: string;
  brokers: string[];
  console: string | null;
  folder: string;
  kill(node: number): Promise<void>;
  stop(node: number): Promise<void>;
  start(node: number): Promise<void>;
  pause(node: number): Promise<void>;
  resume(node: number): Promise<void>;
  /** Ends all nodes and deletes their data. */
  close(): Promise<void>;
}

/** Starts a temporary broker or cluster. It ends with this process at the latest, and does not keep it alive. */
export async function start({ nodes = 1, topics = {}, config = {} }: Options = {}): Promise<Cluster> {
  const options = [
    `--nodes=${nodes}`,
    ...Object.entries(topics).map(([name, partitions]) => `--topic=${name}:${partitions}`),
    ...Object.entries(config).map(([key, value]) => `--override=${key}=${String(value)}`),
  ];
  const child = spawn(program, ["run", ...options], { stdio: ["ignore", "pipe", "pipe"], detached: true });
  const ended = new Promise((resolve) => child.once("exit", resolve));
  const line = await new Promise<string>((resolve, reject) => {
    let errors = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => (errors += text));
    child.once("error", reject);
    child.once("close", () => reject(new Error(errors.trim() || "moldau run has ended")));
    createInterface(child.stdout).once("line", resolve);
  });
  child.stderr.removeAllListeners("data").on("data", (text: string) => process.stderr.write(text));
  for (const handle of [child, child.stdout as Socket, child.stderr as Socket]) handle.unref();

  const addresses = JSON.parse(line) as { bootstrap_server: string; console: string | null; folder: string };
  const control = (action: string) => async (node: number) => {
    await promisify(execFile)(program, ["playground", action, String(node), "--dir", addresses.folder]);
  };
  return {
    bootstrapServers: addresses.bootstrap_server,
    brokers: addresses.bootstrap_server.split(","),
    console: addresses.console,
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
