/** Runs one pod as a kubelet does: its container in a sandbox, its probes and its preStop hook. */

import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { Image } from "../../image/support/image.ts";
import type { Network } from "../../image/support/network.ts";
import { type Exit, type Program, type Sandbox, startSandbox } from "../../image/support/sandbox.ts";
import type { Namespace } from "./control-plane.ts";
import type { Pod, Probe } from "./objects.ts";
import { mountsOf, programOf } from "./pod-inputs.ts";

export interface PodOptions {
  readonly namespace: Namespace;
  readonly image: Image;
  readonly network: Network;
  readonly pod: Pod;
  readonly address: string;
}

export class RunningPod {
  readonly pod: Pod;
  readonly address: string;
  /** Its full name in DNS. */
  readonly host: string;
  /** Whether it has been running for a while, so that DNS may know its address. */
  isSettled = false;
  isReady = false;
  isStopping = false;
  readonly #options: PodOptions;
  readonly #hostsFile: string;
  #container: { readonly sandbox: Sandbox; readonly program: Program } | undefined;
  #isKilled = false;

  constructor(options: PodOptions) {
    const { namespace, image, pod, address } = options;
    this.#options = options;
    this.pod = pod;
    this.address = address;
    this.host = `${pod.metadata.name}.${pod.spec.subdomain ?? "none"}.${namespace.name}.svc.cluster.local`;
    this.#hostsFile = join(mkdtempSync(join(image.scratch, "etc-")), "hosts");
    writeFileSync(this.#hostsFile, "");
    this.setNames([]);
  }

  get isRunning(): boolean {
    return this.#container?.sandbox.isRunning() === true;
  }

  output(): string {
    return this.#container?.sandbox.output() ?? "";
  }

  /** Takes lines of a hosts file. As in Kubernetes, the pod knows its own name without DNS. */
  setNames(lines: readonly string[]): void {
    const own = ["127.0.0.1 localhost", `${this.address} ${this.host} ${this.pod.metadata.name}`];
    const text = [...own, ...lines.filter((line) => !line.endsWith(` ${this.host}`)), ""].join("\n");
    // The file is mounted, so it cannot be replaced, and truncating would show readers an empty one.
    writeFileSync(this.#hostsFile, text.padEnd(2048, "\n"), { flag: "r+" });
  }

  /** Like `kubectl exec`. */
  async exec(...argv: readonly string[]): Promise<Exit> {
    if (this.#container === undefined) throw new Error("the pod has not started");
    return await this.#container.sandbox.exec({ ...this.#container.program, argv });
  }

  /** Runs the container until it exits. @throws if a kubelet would have restarted it */
  async run(): Promise<void> {
    const { namespace, image, network, pod, address } = this.#options;
    const program = await programOf(namespace, image, pod);
    const hosts = { source: this.#hostsFile, target: "/etc/hosts" };
    const mounts = [...image.mounts, hosts, ...(await mountsOf(namespace, image, pod))];
    const setup = network.connect(pod.metadata.name, address);
    const sandbox = await startSandbox({ ...program, root: image.root, mounts, setup });
    this.#container = { sandbox, program };
    if (this.#isKilled) sandbox.signal("SIGKILL");
    await this.#report("Running");
    await this.#probe();
    while (this.isRunning) await setTimeout(100);
    this.isReady = false;
    if (this.isStopping || this.#isKilled) return;
    const { code } = await sandbox.exited();
    if (pod.spec.restartPolicy === "Always") throw new Error(`it exited with ${code}`);
    await this.#report(code === 0 ? "Succeeded" : "Failed");
  }

  /** Ends a pod that was deleted. @throws if its hook or its exit fails */
  async stop(): Promise<void> {
    this.isStopping = true;
    const sandbox = this.#container?.sandbox;
    if (sandbox?.isRunning() === true) {
      const command = this.pod.spec.containers[0].lifecycle?.preStop.exec.command;
      const hook = command && (await this.exec(...command));
      sandbox.signal("SIGTERM");
      const { code } = await sandbox.exited();
      // A Job that is interrupted must not report success.
      if (this.#isKilled || this.pod.spec.restartPolicy === "Never") return;
      if (hook !== undefined && hook.code !== 0) throw new Error(`its preStop hook failed: ${hook.output}`);
      if (code !== 0) throw new Error(`it exited with ${code} after SIGTERM`);
    }
  }

  async kill(): Promise<void> {
    this.#isKilled = true;
    this.isReady = false;
    this.#container?.sandbox.signal("SIGKILL");
    await this.#container?.sandbox.exited();
  }

  async #probe(): Promise<void> {
    const [{ startupProbe, livenessProbe, readinessProbe }] = this.pod.spec.containers;
    for await (const isPassing of this.#results(startupProbe)) {
      if (!isPassing) throw new Error("its startup probe failed");
      break;
    }
    const watchLiveness = async () => {
      for await (const isPassing of this.#results(livenessProbe))
        if (!isPassing && !this.isStopping) throw new Error("its liveness probe failed");
    };
    const watchReadiness = async () => {
      for await (const isPassing of this.#results(readinessProbe)) {
        if (isPassing === this.isReady) continue;
        this.isReady = isPassing;
        await this.#report("Running");
      }
    };
    await Promise.all([watchLiveness(), watchReadiness()]);
  }

  /** Yields true for each success, and false for each failure from the threshold on, while the container runs. */
  async *#results(probe: Probe | undefined): AsyncGenerator<boolean> {
    if (probe === undefined) return;
    const { periodSeconds, failureThreshold } = probe;
    for (let failures = 0; this.isRunning;) {
      const { code } = await this.exec(...this.#commandOf(probe));
      failures = code === 0 ? 0 : failures + 1;
      if (this.isRunning && (failures === 0 || failures >= failureThreshold)) yield failures === 0;
      for (let tenth = 0; tenth < periodSeconds * 10 && this.isRunning; tenth++) await setTimeout(100);
      this.isSettled ||= probe === this.pod.spec.containers[0].readinessProbe;
    }
  }

  #commandOf(probe: Probe): readonly string[] {
    if ("exec" in probe) return probe.exec.command;
    const { httpGet, timeoutSeconds } = probe;
    const port = this.pod.spec.containers[0].ports?.find(({ name }) => name === httpGet.port)?.containerPort;
    const url = `${httpGet.scheme.toLowerCase()}://${this.address}:${port}${httpGet.path}`;
    return ["curl", "--fail", "--insecure", "--max-time", String(timeoutSeconds), url];
  }

  async #report(phase: "Running" | "Succeeded" | "Failed"): Promise<void> {
    const { name, uid } = this.pod.metadata;
    const ready = { type: "Ready", status: this.isReady ? "True" : "False", lastTransitionTime: new Date() };
    const patch = { metadata: { uid }, status: { phase, conditions: [ready] } };
    await this.#options.namespace.send("PATCH", "pods", `${name}/status`, patch).catch((error: unknown) => {
      // The pod's object may be gone by now.
      if (!this.isStopping && !this.#isKilled) throw error;
    });
  }
}
