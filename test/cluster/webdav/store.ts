/** A real cluster with the bucket `team` and an ordinary user, and a computer whose programs reach it by WebDAV. */

import { execFile } from "node:child_process";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { DepositoClient, presetActions } from "../../../client/index.ts";
import { startCluster } from "../../support/cluster.ts";
import { type ClusterOptions, hangTimeoutMs } from "../../support/cluster-options.ts";

export const user = { name: "ana", password: "a long password" } as const;

export async function startStore(t: TestContext, options: Partial<ClusterOptions> = { nodes: 1 }) {
  const cluster = await startCluster(t, options);
  await cluster.waitConnected();
  const { credentials } = await cluster.registerClient();
  const owner = new DepositoClient({ endpoints: cluster.members.map(({ api }) => api), ...credentials });
  await owner.createBucket("team", { trashDays: 30 });
  await owner.addUser({ ...user, rights: [{ prefix: "team/", actions: presetActions.write }] });
  return { cluster, owner, url: `${cluster.node(0).api}/dav/team/` };
}

export interface RunOptions {
  readonly variables?: Readonly<Record<string, string>>;
  readonly input?: string;
}

/**
 * Runs a program in `home`, and returns its output. It inherits only `PATH`, and so finds no proxy, desktop session or
 * configuration of the person who runs the tests.
 */
export async function runAt(
  home: string,
  [program, ...args]: readonly [string, ...string[]],
  { variables, input = "" }: RunOptions = {},
): Promise<string> {
  const env = { PATH: process.env["PATH"], HOME: home, LC_ALL: "C.UTF-8", ...variables };
  const running = promisify(execFile)(program, args, { cwd: home, env, timeout: hangTimeoutMs });
  running.child.stdin?.on("error", () => undefined).end(input); // a program may exit without reading its input
  return (await running).stdout;
}
