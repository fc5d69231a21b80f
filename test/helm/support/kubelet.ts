/**
 * Stands in for the scheduler, the kubelets and the DNS of a namespace: runs the pods that the real controllers create.
 * Each new pod gets a new address. Its name resolves only after it has started, and to the old address until then.
 */

import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { waitUntil } from "./control-plane.ts";
import { matches, type Pod, type Service } from "./objects.ts";
import { type PodOptions, RunningPod } from "./running-pod.ts";

type KubeletOptions = Pick<PodOptions, "namespace" | "image" | "network">;

export class Kubelet {
  /** The pods of these names, or of the Jobs of these names, stay pending, as if no machine had room. */
  readonly unschedulable = new Set<string>();
  readonly #options: KubeletOptions;
  /** Every pod that has run, by its uid, with the oldest first. */
  readonly #pods = new Map<string, RunningPod>();
  /** Addresses by name. */
  readonly #records = new Map<string, string>();
  readonly #fault = Promise.withResolvers<never>();
  readonly #loop: Promise<void>;
  #isClosed = false;

  constructor(options: KubeletOptions) {
    this.#options = options;
    this.#fault.promise.catch(() => undefined);
    this.#loop = this.#watch("the kubelet", this.#run());
  }

  /** Runs `work`. @throws also as soon as a pod crashes, fails a probe that would kill it, or fails to stop */
  supervise<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#fault.promise, work]);
  }

  /** The newest pod of this name. */
  pod(name: string): RunningPod {
    return this.#find(name) ?? assert.fail(`${name} has not run`);
  }

  async waitUntilRunning(name: string): Promise<RunningPod> {
    await waitUntil(`${name} runs`, () => this.#find(name)?.isRunning === true);
    return this.pod(name);
  }

  /** The end of each pod's output. */
  logs(): string {
    return [...this.#pods.values()]
      .map((each) => `── ${each.pod.metadata.name} at ${each.address}\n${each.output().slice(-2500)}`)
      .join("\n");
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loop;
    await Promise.all([...this.#pods.values()].map((each) => each.kill()));
  }

  #find(name: string): RunningPod | undefined {
    return [...this.#pods.values()].findLast(({ pod }) => pod.metadata.name === name);
  }

  async #run(): Promise<void> {
    const { namespace } = this.#options;
    for (let round = 0; !this.#isClosed; round++) {
      for (const pod of await namespace.list<Pod>("pods")) await this.#reconcile(pod);
      this.#publishNames(await namespace.list("services"), round);
      await setTimeout(400);
    }
  }

  async #reconcile(pod: Pod): Promise<void> {
    const { namespace } = this.#options;
    const { name, uid, labels, deletionTimestamp } = pod.metadata;
    const known = this.#pods.get(uid);
    const hasRoom = !this.unschedulable.has(labels?.["job-name"] ?? name);
    if (known === undefined && deletionTimestamp === undefined && hasRoom) {
      // Only a pod that is bound to a node is deleted gracefully.
      await namespace.send("POST", "pods", `${name}/binding`, { metadata: { name }, target: { name: "machine" } });
      const started = new RunningPod({ ...this.#options, pod, address: `10.244.0.${this.#pods.size + 2}` });
      started.setNames(this.#names());
      this.#pods.set(uid, started);
      void this.#watch(name, started.run());
    } else if (known?.isStopping === false && deletionTimestamp !== undefined) {
      const removal = { gracePeriodSeconds: 0, preconditions: { uid } };
      // The API server itself removes a pod that has finished.
      const remove = () => pod.spec.restartPolicy === "Always" && namespace.send("DELETE", "pods", name, removal);
      void this.#watch(name, known.stop().then(remove));
    }
  }

  /** A Service's name stands for each of its ready pods in turn. */
  #publishNames(services: readonly Service[], round: number): void {
    const running = [...this.#pods.values()].filter(({ isRunning }) => isRunning);
    for (const { metadata, spec } of services) {
      const selected = running.filter(({ pod }) => matches(spec.selector, pod));
      const ready = selected.filter(({ isReady, isStopping }) => isReady && !isStopping);
      const next = ready[round % ready.length];
      if (next !== undefined) this.#records.set(`${metadata.name}.${this.#options.namespace.name}.svc`, next.address);
      if (spec.clusterIP !== "None") continue;
      for (const { pod, host, address, isSettled } of spec.publishNotReadyAddresses === true ? selected : ready)
        if (isSettled && pod.spec.subdomain === metadata.name) this.#records.set(host, address);
    }
    for (const each of running) each.setNames(this.#names());
  }

  #names(): readonly string[] {
    return [...this.#records].map(([name, address]) => `${address} ${name}`);
  }

  async #watch(name: string, work: Promise<unknown>): Promise<void> {
    await work.catch((cause: Error) => this.#fault.reject(new Error(`${name}: ${cause.message}`, { cause })));
  }
}
