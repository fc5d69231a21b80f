/**
 * Starts a program as process 1 of new mount, network, process and host name namespaces, with a folder as its root directory: the
 * part of a container engine that the image's tests need. Ports and paths inside are private, so they can be literal.
 */

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { shellQuote } from "../../../client/display/shell-quote.ts";
import { hangTimeoutMs } from "../../support/cluster-options.ts";

/** A file or folder of this machine, and where it appears inside. */
export interface Mount {
  readonly source: string;
  readonly target: string;
  readonly isWritable?: boolean;
}

export interface Program {
  readonly argv: readonly string[];
  /** `uid:gid` */
  readonly user: string;
  readonly environment: Readonly<Record<string, string>>;
  /** Supplementary groups. */
  readonly groups?: readonly number[] | undefined;
  /** As with `cap_drop: [ALL]` and `no-new-privileges`. Otherwise root has the capabilities that Docker gives it. */
  readonly dropsCapabilities?: boolean | undefined;
}

export interface SandboxOptions extends Program {
  readonly root: string;
  readonly isRootWritable?: boolean;
  readonly mounts: readonly Mount[];
  /** Commands that run first in the new namespaces, with this machine's programs. */
  readonly setup?: readonly string[] | undefined;
}

export interface Exit {
  readonly code: number | null;
  /** Standard output and standard error. */
  readonly output: string;
}

export interface Sandbox {
  /** Waits for process 1's exit, which ends all other processes inside. */
  exited(): Promise<Exit>;
  /** What process 1 has written so far. */
  output(): string;
  isRunning(): boolean;
  /** Runs another program inside, like `docker exec`. */
  exec(program: Program): Promise<Exit>;
  /** Sends a signal to process 1 only, like `docker kill`. */
  signal(name: NodeJS.Signals): void;
}

const dockerCapabilities =
  "chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot mknod audit_write setfcap";

const namespaces = ["--mount", "--net", "--pid", "--uts"];

/** The skip reason for tests that need a sandbox; false if they can run. */
export function whyNoSandbox(): string | false {
  if (process.getuid?.() !== 0) return "NOT RUN: only root can run the image's commands as the image's user";
  const trial = [
    "ip link set lo up",
    "mount -t tmpfs tmpfs /dev",
    "chroot / setpriv --reuid 1000 --pdeathsig KILL true",
  ];
  const args = [...namespaces, "--fork", "--mount-proc", "sh", "-ec", trial.join("\n")];
  const { status, stderr, error } = spawnSync("unshare", args, { encoding: "utf8" });
  return status === 0 ? false : `NOT RUN: cannot create namespaces here: ${error?.message ?? stderr.trim()}`;
}

/** Every process inside is killed when this process exits, however it does. */
export async function startSandbox(options: SandboxOptions): Promise<Sandbox> {
  const { root } = options;
  const unshare = ["unshare", ...namespaces, "--kill-child", "sh", "-ec", setupScript(options), "sh"];
  const child = spawn("setpriv", ["--pdeathsig", "KILL", ...unshare, ...enter(root, options)], {
    stdio: ["ignore", "pipe", "pipe", "pipe"],
  });
  const { exited, output } = watch(child);
  const pid = await new Promise<number>((resolve, reject) => {
    child.stdio[3]?.once("data", (text) => resolve(Number(String(text))));
    exited.then((exit) => reject(new Error(`the sandbox did not start: ${exit.output}`)), reject);
  });
  const isRunning = () => child.exitCode === null && child.signalCode === null;
  return {
    exited: () => exitOf({ exited, output }, "process 1"),
    output,
    isRunning,
    exec(program) {
      const args = ["--target", String(pid), ...namespaces, ...enter(root, program)];
      return exitOf(watch(spawn("nsenter", args, { stdio: ["ignore", "pipe", "pipe"] })), program.argv.join(" "));
    },
    signal(name) {
      if (isRunning() && existsSync(`/proc/${pid}`)) process.kill(pid, name);
    },
  };
}

/** Mounts everything, reports the process id that this machine sees on descriptor 3, and runs its arguments. */
function setupScript({ root, mounts, isRootWritable, setup = [] }: SandboxOptions): string {
  const inside = (path: string) => shellQuote(join(root, path));
  const bind = ({ source, target, isWritable }: Mount) => [
    `if [ -d ${shellQuote(source)} ]; then mkdir -p ${inside(target)}; else mkdir -p ${inside(join(target, ".."))}; touch ${inside(target)}; fi`,
    `mount --bind ${isWritable === true ? "" : "-o ro"} ${shellQuote(source)} ${inside(target)}`,
  ];
  return [
    "umask 022",
    "read -r pid rest </proc/self/stat",
    "ip link set lo up",
    ...setup,
    `mount --bind ${inside("/")} ${inside("/")}`,
    `mount -t proc proc ${inside("/proc")}`,
    `mount -t tmpfs tmpfs ${inside("/dev")}`,
    `mkdir -m 1777 ${inside("/dev/shm")}`,
    ...["/dev/null", "/dev/urandom"].flatMap((path) => bind({ source: path, target: path, isWritable: true })),
    ...mounts.flatMap(bind),
    ...(isRootWritable === true ? [] : [`mount -o remount,bind,ro ${inside("/")}`]),
    'echo "$pid" >&3',
    'exec "$@" 3>&-',
  ].join("\n");
}

function enter(root: string, { argv, user, environment, groups = [], dropsCapabilities }: Program): readonly string[] {
  const [uid = "", gid = "0"] = user.split(":");
  const limits =
    dropsCapabilities === true
      ? ["--bounding-set=-all", "--no-new-privs"]
      : [`--bounding-set=-all,+${dockerCapabilities.replaceAll(" ", ",+")}`];
  const ids = ["--reuid", uid, "--regid", gid, "--groups", [gid, ...groups].join()];
  // A change of user clears the signal that the parent's death sends.
  const asUser = ["/usr/bin/setpriv", ...limits, ...ids, "--pdeathsig", "KILL"];
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  return ["chroot", root, ...asUser, "/usr/bin/env", "-i", ...variables, ...argv];
}

interface Watched {
  readonly exited: Promise<Exit>;
  output(): string;
}

async function exitOf({ exited, output }: Watched, name: string): Promise<Exit> {
  const exit = await Promise.race([exited, setTimeout(hangTimeoutMs, undefined, { ref: false })]);
  if (exit === undefined) throw new Error(`${name} did not exit:\n${output()}`);
  return exit;
}

function watch(child: ChildProcess): Watched {
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
  const exited = new Promise<Exit>((resolve, reject) => {
    child.on("error", reject).on("close", (code) => resolve({ code, output }));
  });
  return { exited, output: () => output };
}
