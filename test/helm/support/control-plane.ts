/** Starts a real Kubernetes control plane on loopback addresses, and runs `helm` against it. It has no nodes. */

import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID } from "node:crypto";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Agent, request } from "undici";
import { locate } from "../../image/support/image.ts";
import type { Exit } from "../../image/support/sandbox.ts";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { freePorts } from "../../support/free-ports.ts";
import { until } from "../../support/until.ts";
import type { Data, KeyReference } from "./objects.ts";

export const chartFolder = join(import.meta.dirname, "..", "..", "..", "cluster-config", "helm", "deposito");

/** The skip reason for tests that need a control plane; false if they can run. */
export function whyNoControlPlane(helm = "helm"): string | false {
  const missing = [helm, "etcd", "kube-apiserver", "kube-controller-manager"].filter((name) => !locate(name));
  return missing.length > 0 && `NOT RUN: there is no ${missing.join(", ")}`;
}

const groups = {
  configmaps: "api/v1",
  persistentvolumeclaims: "api/v1",
  pods: "api/v1",
  secrets: "api/v1",
  services: "api/v1",
  statefulsets: "apis/apps/v1",
  jobs: "apis/batch/v1",
  ingresses: "apis/networking.k8s.io/v1",
  poddisruptionbudgets: "apis/policy/v1",
  prometheusrules: "apis/monitoring.coreos.com/v1",
  servicemonitors: "apis/monitoring.coreos.com/v1",
} as const;

export type Resource = keyof typeof groups;
type Method = "GET" | "POST" | "PATCH" | "DELETE";

export class ControlPlane {
  readonly #folder = mkdtempSync(join(tmpdir(), "deposito-helm-"));
  readonly #token = randomUUID();
  readonly #processes = new Set<ChildProcess>();
  readonly #logs: string[] = [];
  #url = "";
  #agent: Agent | undefined;

  static async start(): Promise<ControlPlane> {
    const plane = new ControlPlane();
    cleanUpOnExit(plane);
    try {
      await plane.#start();
    } catch (error) {
      const logs = plane.#logs.map((log) => readFileSync(log, "utf8").slice(-2000));
      await plane.close();
      throw new Error(`the control plane did not start:\n${logs.join("\n")}`, { cause: error });
    }
    return plane;
  }

  /** Creates a namespace that admits only pods of the restricted security level. */
  async createNamespace(name: string): Promise<Namespace> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    await this.send("POST", "api/v1/namespaces", { metadata: { name, labels } });
    await waitUntil("the namespace has a service account", () =>
      this.#answers(`api/v1/namespaces/${name}/serviceaccounts/default`),
    );
    return new Namespace(this, name);
  }

  /** @throws unless the request succeeds */
  async send<T>(method: Method, path: string, body?: object): Promise<T> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    this.#agent ??= new Agent({ connect: { ca: readFileSync(this.#path("apiserver.crt")) } });
    const response = await request(`${this.#url}/${path}`, {
      method,
      headers: { authorization: `Bearer ${this.#token}`, "content-type": type },
      body: body === undefined ? null : JSON.stringify(body),
      dispatcher: this.#agent,
    });
    const answer = await response.body.text();
    assert.ok(response.statusCode < 300, `${method} ${path}: ${answer}`);
    return (response.headers["content-type"] === "application/json" ? JSON.parse(answer) : answer) as T;
  }

  /** `input` is its standard input. */
  async helm(args: readonly string[], input = "", program = "helm"): Promise<Exit> {
    const env = { PATH: process.env["PATH"], HOME: this.#folder, KUBECONFIG: this.#path("kubeconfig") };
    const child = spawn(program, args, { env });
    this.#processes.add(child);
    child.stdin.end(input);
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "close")]);
    this.#processes.delete(child);
    return { code: child.exitCode, output: stdout + stderr };
  }

  async close(): Promise<void> {
    const running = [...this.#processes].filter((child) => child.exitCode === null && child.signalCode === null);
    const exits = running.map((child) => once(child, "exit"));
    this.killAll();
    await Promise.all([...exits, this.#agent?.destroy()]);
    this.removeFolder();
    cancelCleanup(this);
  }

  killAll(): void {
    for (const child of this.#processes) child.kill("SIGKILL");
  }

  removeFolder(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    const [port, etcdPort, etcdPeerPort] = await freePorts(3);
    const [etcd, etcdPeer] = [`http://127.0.0.1:${etcdPort}`, `http://127.0.0.1:${etcdPeerPort}`];
    this.#url = `https://127.0.0.1:${port}`;
    this.#writeCredentials();
    this.#spawn("etcd", {
      "data-dir": "etcd",
      "listen-client-urls": etcd,
      "advertise-client-urls": etcd,
      "listen-peer-urls": etcdPeer,
      "initial-advertise-peer-urls": etcdPeer,
      "initial-cluster": `default=${etcdPeer}`,
    });
    this.#spawn("kube-apiserver", {
      "etcd-servers": etcd,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "secure-port": String(port),
      "cert-dir": this.#folder,
      "token-auth-file": "tokens",
      "service-account-key-file": "accounts.key",
      "service-account-signing-key-file": "accounts.key",
      "service-account-issuer": this.#url,
      "service-cluster-ip-range": "10.96.0.0/24",
      // The others refuse a loopback address.
      "endpoint-reconciler-type": "none",
    });
    await waitUntil(
      "the API server is ready",
      () => existsSync(this.#path("apiserver.key")) && this.#answers("readyz"),
    );
    this.#spawn("kube-controller-manager", {
      kubeconfig: "kubeconfig",
      controllers: "statefulset,job,serviceaccount,garbagecollector,pvc-protection,disruption,ttl-after-finished",
      "leader-elect": "false",
      "secure-port": "0",
    });
    await this.#defineResource("ServiceMonitor", "servicemonitors");
    await this.#defineResource("PrometheusRule", "prometheusrules");
  }

  #writeCredentials(): void {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(this.#path("accounts.key"), privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(this.#path("tokens"), `${this.#token},test,test,system:masters\n`);
    const kubeconfig = {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name: "test", cluster: { server: this.#url, "certificate-authority": "apiserver.crt" } }],
      users: [{ name: "test", user: { token: this.#token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
      "current-context": "test",
    };
    writeFileSync(this.#path("kubeconfig"), JSON.stringify(kubeconfig), { mode: 0o600 });
  }

  /** Stands in for a definition of the Prometheus Operator, but accepts any field. */
  async #defineResource(kind: string, plural: Resource): Promise<void> {
    const group = "monitoring.coreos.com";
    const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
    const versions = [{ name: "v1", served: true, storage: true, schema }];
    await this.send("POST", "apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
    });
    await waitUntil(`the API server knows ${plural}`, () => this.#answers(`${groups[plural]}/${plural}`));
  }

  #spawn(program: string, flags: Readonly<Record<string, string>>): void {
    const log = this.#path(`${program}.log`);
    const output = openSync(log, "w");
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const env = { PATH: process.env["PATH"] };
    this.#processes.add(spawn(program, args, { cwd: this.#folder, env, stdio: ["ignore", output, output] }));
    this.#logs.push(log);
    closeSync(output);
  }

  #answers(path: string): Promise<boolean> {
    return this.send("GET", path).then(
      () => true,
      () => false,
    );
  }

  #path(name: string): string {
    return join(this.#folder, name);
  }
}

/** A namespace for one release of the chart, which is called `store`. */
export class Namespace {
  readonly name: string;
  readonly #plane: ControlPlane;

  constructor(plane: ControlPlane, name: string) {
    this.#plane = plane;
    this.name = name;
  }

  /** `path` follows the resource, and is empty for all its objects. */
  send<T>(method: Method, resource: Resource, path: string, body?: object): Promise<T> {
    return this.#plane.send(method, `${groups[resource]}/namespaces/${this.name}/${resource}/${path}`, body);
  }

  get<T>(resource: Resource, name: string): Promise<T> {
    return this.send("GET", resource, name);
  }

  async list<T>(resource: Resource): Promise<readonly T[]> {
    return (await this.get<{ readonly items: readonly T[] }>(resource, "")).items;
  }

  async createSecret(name: string, stringData: Readonly<Record<string, string>>): Promise<void> {
    await this.send("POST", "secrets", "", { metadata: { name }, stringData });
  }

  async readSecret({ name, key }: KeyReference): Promise<string> {
    const { data } = await this.get<Data>("secrets", name);
    return Buffer.from(data[key] ?? assert.fail(`the Secret ${name} has no key ${key}`), "base64").toString();
  }

  /** Installs or upgrades the release. */
  apply(values: object, ...flags: readonly string[]): Promise<string> {
    return this.helm(["upgrade", "--install", "store", chartFolder, "--values=-", ...flags], JSON.stringify(values));
  }

  /** Returns helm's output. @throws if it fails */
  async helm(args: readonly string[], input?: string, program?: string): Promise<string> {
    const { code, output } = await this.#plane.helm([...args, `--namespace=${this.name}`], input, program);
    assert.equal(code, 0, `helm ${args.join(" ")}: ${output}`);
    return output;
  }
}

/** Polls slowly, because a check may start a program. An error fails the wait at once. */
export function waitUntil(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
  return until(what, condition, { pollMs: 200, rethrows: true });
}
