import assert from "node:assert/strict";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { buildImage, whyNoImage } from "../image/support/image.ts";
import { createNetwork, whyNoNetwork } from "../image/support/network.ts";
import { lacksOpenssl, TestAuthority } from "../support/certificates.ts";
import { ControlPlane, type Namespace, waitUntil, whyNoControlPlane } from "./support/control-plane.ts";
import { Kubelet } from "./support/kubelet.ts";
import type { ServiceMonitor } from "./support/objects.ts";
import { startWriter, type Writer } from "./support/writer.ts";

// Real helm and Kubernetes' real controllers run the chart's pods, in sandboxes of the image.

const skip = whyNoControlPlane() || lacksOpenssl || whyNoImage() || whyNoNetwork();

const service = "deposito.files.svc";
const password = `-a "b" 'c' $(HOME) $HOME \`id\` @:/#`;
const statements = [{ Effect: "Allow", Action: ["s3:GetObject", "s3:PutObject"], Resource: ["arn:aws:s3:::work/*"] }];
const values = {
  fullnameOverride: "deposito",
  tls: { existingSecret: "tls" },
  monitoring: { serviceMonitor: true },
  config: { repair: { graceMs: 10_000 } },
  buckets: [{ name: "work" }, { name: "site", public: true, versioning: "enabled" }],
  policies: [{ name: "-$(work)", statements }],
  users: [
    { name: "-app;*", password, policies: ["-$(work)"] },
    { name: "reader", existingSecret: { name: "reader", key: "password" }, policies: ["readonly", "writeonly"] },
  ],
};

test("Chart: a release loses no acknowledged write in its whole life", { skip }, async (t) => {
  const { namespace, kubelet } = await startKubernetes(t);
  const pod = (index: number) => kubelet.pod(`deposito-${index}`);
  const upgrade = (more: object, ...flags: readonly string[]) =>
    namespace.apply({ ...values, ...more }, "--wait", "--timeout=9m", ...flags);
  const deposito = async (...args: readonly string[]) => {
    const { code, output } = await pod(1).exec("deposito", ...args);
    assert.equal(code, 0, `deposito ${args.join(" ")}: ${output}`);
    return output;
  };
  /** Waits until the cluster has exactly one node for each pod, and could lose any of them. */
  const healed = (count: number) =>
    waitUntil(`the cluster has ${count} healthy nodes`, async () => {
      const pods = Array.from({ length: count }, (_, index) => pod(index));
      if (!pods.every(({ isReady, isStopping }) => isReady && !isStopping)) return false;
      const { output } = await pod(1).exec("deposito", "status", "--json");
      const { nodes, failureCost } = JSON.parse(/^{.*^}|^{.*}$/ms.exec(output)?.[0] ?? "{}") as Status;
      return nodes?.length === count && failureCost?.costsNothing === true;
    });
  let writer: Writer | undefined;
  let hasFailed = false;
  const step = async (name: string, act: (load: Writer) => Promise<void>) => {
    if (hasFailed) return;
    const run = async () => {
      if (writer === undefined) {
        await upgrade({});
        const bucketUrl = `https://${service}:9000/work`;
        writer = await startWriter(namespace, kubelet, { bucketUrl, key: `-app;*:${password}`, tlsSecret: "tls" });
      }
      await act(writer);
      await writer.writes(5);
      await writer.assertNothingIsLost();
    };
    await t.test(name, () =>
      kubelet.supervise(run()).catch((cause: unknown) => {
        hasFailed = true;
        throw new Error(`${String(cause)}\n${kubelet.logs()}`, { cause });
      }),
    );
  };
  const statusOf = (load: Writer, bucket: string) =>
    load.curl("--output", "/dev/null", "--write-out", "%{http_code}", `https://${service}:9000/${bucket}`);

  await step("install, with buckets, users and metrics", async (load) => {
    await namespace.helm(["test", "store"]);
    assert.deepEqual([await statusOf(load, "site"), await statusOf(load, "work")], ["200", "403"]);
    assert.match(await scrape(namespace, load, pod(2).address), /^deposito_raft_is_leader/m);
    await healed(3);
  });

  await step("rolling update, with a new root password and a bucket that is closed again", async (load) => {
    const before = [0, 1, 2].map(pod);
    await upgrade({ rootKey: { password }, buckets: [{ name: "work" }, { name: "site", public: false }] });
    assert.ok(before.every((each) => !each.isRunning));
    assert.equal(await statusOf(load, "site"), "403");
  });

  await step("the first pod loses its volume, and another waits for it before it stops", async (load) => {
    const [first, second] = [pod(0), pod(1)];
    kubelet.unschedulable.add("deposito-0");
    await namespace.send("DELETE", "persistentvolumeclaims", "data1-deposito-0");
    await first.kill();
    await namespace.send("DELETE", "pods", "deposito-0");
    await load.writes(5);
    await namespace.send("DELETE", "pods", "deposito-1");
    await waitUntil("the second pod's hook runs", () => second.isStopping);
    await load.writes(15);
    assert.ok(second.isRunning, "it stopped while the cluster needed it");
    kubelet.unschedulable.clear();
    await waitUntil("both are replaced", () => pod(0) !== first && pod(1) !== second);
    await healed(3);
  });

  await step("three pods grow to five", async () => {
    await upgrade({ replicas: 5 }, "--no-hooks");
    await healed(5);
  });

  await step("five pods shrink to three", async () => {
    for (const index of [4, 3]) await deposito("node", "remove", pod(index).host, "--wait");
    await upgrade({});
    await healed(3);
  });

  await step("all pods are killed at once", async () => {
    const before = [0, 1, 2].map(pod);
    await Promise.all(before.map((each) => each.kill()));
    for (const each of before) await namespace.send("DELETE", "pods", each.pod.metadata.name);
    await healed(3);
    await namespace.helm(["test", "store"]);
  });

  await step("all pods are stopped before an upgrade, as from an old release", async () => {
    await namespace.send("DELETE", "statefulsets", "deposito", { propagationPolicy: "Foreground" });
    await waitUntil("the StatefulSet is gone", async () => (await namespace.list("statefulsets")).length === 0);
    await upgrade({});
    await healed(3);
  });
});

interface Status {
  readonly nodes?: readonly unknown[];
  readonly failureCost?: { readonly costsNothing: boolean };
}

async function startKubernetes(t: TestContext): Promise<{ readonly namespace: Namespace; readonly kubelet: Kubelet }> {
  const [plane, image, network] = await Promise.all([ControlPlane.start(), buildImage(), createNetwork(t)]);
  const namespace = await plane.createNamespace("files");
  const kubelet = new Kubelet({ namespace, image, network });
  t.after(() => kubelet.close());
  t.after(() => plane.close());
  const authority = new TestAuthority(mkdtempSync(join(image.scratch, "authority-")));
  const { certificate, key } = authority.issue({ names: `DNS:${service}` });
  const read = (file: string) => readFileSync(file, "utf8");
  const files = { "tls.crt": read(certificate), "tls.key": read(key), "ca.crt": read(authority.caFile) };
  await namespace.createSecret("tls", files);
  await namespace.createSecret("reader", { password: "ends with a line break\n" });
  return { namespace, kubelet };
}

/** Sends the request that the ServiceMonitor describes to the pod at `address`. */
async function scrape(namespace: Namespace, from: Writer, address: string): Promise<string> {
  const { spec } = await namespace.get<ServiceMonitor>("servicemonitors", "deposito");
  const [{ scheme, port, path, authorization, tlsConfig }] = spec.endpoints;
  const target = `${tlsConfig.serverName}:${port === "console" ? 9001 : 9000}`;
  const token = await namespace.readSecret(authorization.credentials);
  return await from.curl("--resolve", `${target}:${address}`, "--oauth2-bearer", token, `${scheme}://${target}${path}`);
}
