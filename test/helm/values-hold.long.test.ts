import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { parseAllDocuments } from "yaml";
import { buildImage, type Image, whyNoImage } from "../image/support/image.ts";
import { createNetwork, whyNoNetwork } from "../image/support/network.ts";
import { lastRelease as release, releases, skipWithout } from "../released/builds.ts";
import {
  ControlPlane,
  chartFolder,
  type Namespace,
  type Resource,
  waitUntil,
  whyNoControlPlane,
} from "./support/control-plane.ts";
import { Kubelet } from "./support/kubelet.ts";
import { type KubernetesObject, matches, type StatefulSet } from "./support/objects.ts";

// After each way to deploy the chart, the store is as the values say.

const skip = whyNoControlPlane() || whyNoImage() || whyNoNetwork();
let started: Promise<[ControlPlane, Image]> | undefined;
after(async () => (await started)?.[0].close());

const base = { fullnameOverride: "deposito", replicas: 1, stopWaitSeconds: 0 };
const first = {
  values: {
    ...base,
    buckets: [{ name: "reports", public: false }],
    users: [{ name: "app", password: "first-password", policies: ["readwrite"] }],
  },
  access: ["first-password reads", "first-password writes"],
};
const second = {
  values: {
    ...base,
    buckets: [{ name: "reports", public: true }],
    users: [{ name: "app", password: "second-password", policies: ["readonly"] }],
  },
  access: ["everyone reads", "second-password reads"],
};

test("Chart: as a dependency, its values hold after an install, an upgrade and a rollback", { skip }, (t) =>
  inNamespace(t, "dependency", async ({ namespace, kubelet, folder }) => {
    writeApplicationChart(folder, "http://deposito.dependency.svc:9000/reports");
    const deploy = (values: object, ...flags: readonly string[]) =>
      namespace.helm(
        ["upgrade", "--install", "shop", folder, "--values=-", ...flags],
        JSON.stringify({ deposito: { enabled: true, ...values } }),
      );

    await deploy(first.values, "--wait");
    assert.deepEqual(await accessTo(kubelet), first.access);
    await deploy(second.values);
    assert.deepEqual(await accessTo(kubelet), second.access);
    await namespace.helm(["rollback", "shop", "--wait"]);
    assert.deepEqual(await accessTo(kubelet), first.access);
    await deploy(base);
    assert.deepEqual(await accessTo(kubelet), [], "what is taken out of the values is withdrawn");
  }),
);

test("Chart: a rollback withdraws what the values granted, and ends the hook of a failed upgrade", { skip }, (t) =>
  inNamespace(t, "withdrawn", async ({ namespace, kubelet }) => {
    await namespace.apply(base);
    await namespace.apply({ ...first.values, buckets: second.values.buckets, withdrawRemoved: false });
    await namespace.apply(
      { ...base, buckets: [{ name: "reports" }], withdrawRemoved: false },
      "--wait",
      "--wait-for-jobs",
    );
    assert.deepEqual(await accessTo(kubelet), ["everyone reads", ...first.access]);
    for (const grant of ["public:reports", "user:app"])
      assert.match(kubelet.logs(), new RegExp(`warning: earlier values granted ${grant},`));

    const hooks = async () =>
      (await namespace.list<KubernetesObject>("jobs")).filter((job) =>
        matches({ "app.kubernetes.io/component": "confirm" }, job),
      );
    const failing = { ...base, policies: [{ name: "invalid", statements: [{}] }] };
    await assert.rejects(namespace.apply(failing, "--timeout=2s"), /post-upgrade/);
    assert.equal((await hooks()).length, 1);

    await namespace.helm(["rollback", "store", "1"]);
    assert.deepEqual(await accessTo(kubelet), []);
    assert.deepEqual(await hooks(), []);
  }),
);

for (const names of ["random", "stable"])
  test(`Chart: applied with ${names} names, earlier values hold again, and a late Job changes nothing`, { skip }, (t) =>
    inNamespace(t, `applied-${names}`, async ({ namespace, kubelet }) => {
      const secret = "sixteen-or-more-characters";
      await namespace.createSecret("keys", {
        rootUser: "admin",
        rootPassword: secret,
        joinSecret: `join-${secret}`,
        adminToken: `admin-${secret}`,
      });
      const render = async (values: object) => {
        const all = {
          ...values,
          stableJobNames: names === "stable",
          rootKey: { existingSecret: "keys" },
          clusterSecrets: { existingSecret: "keys" },
        };
        const text = await namespace.helm(["template", chartFolder, "--skip-tests", "--values=-"], JSON.stringify(all));
        return parseAllDocuments(text).map((document) => document.toJS() as Manifest);
      };
      const deploy = async (objects: readonly Manifest[]) => {
        await applyObjects(namespace, objects);
        for (const name of jobsOf(objects).filter((job) => !kubelet.unschedulable.has(job)))
          await waitUntil(`${name} ends`, async () => {
            const job = (await namespace.list<Job>("jobs")).find(({ metadata }) => metadata.name === name);
            return names === "stable" && name.includes("confirm") ? job === undefined : job?.status.succeeded === 1;
          });
      };

      await deploy(await render(first.values));
      assert.deepEqual(await accessTo(kubelet), first.access);
      // The late Job's pod names this Secret, so it still gets the withdrawn password.
      await namespace.createSecret("app", { password: "second-password" });
      const users = [{ name: "app", existingSecret: { name: "app", key: "password" }, policies: ["readonly"] }];
      const objects = await render({ ...second.values, users });
      const late = jobsOf(objects).find((name) => name.includes("confirm")) ?? assert.fail();
      kubelet.unschedulable.add(late);
      await deploy(objects);
      assert.deepEqual(await accessTo(kubelet), second.access);
      await deploy(await render(first.values));
      kubelet.unschedulable.clear();
      await waitUntil("the late Job stops", () => kubelet.logs().includes("the values have changed"));
      assert.deepEqual(await accessTo(kubelet), first.access);
    }),
  );

test(
  `Chart: a release of ${release} upgrades, and then gives up a pod only once it is no member`,
  { skip: skip || skipWithout(release) },
  (t) =>
    inNamespace(t, `released-${release.replaceAll(".", "-")}`, async ({ namespace, kubelet, folder, step }) => {
      const released = join(folder, "chart.tgz");
      const tree = `${releases[release]}:cluster-config/helm`;
      execFileSync("git", ["archive", `--output=${released}`, tree], { cwd: join(import.meta.dirname, "..", "..") });
      const replicas = async () => (await namespace.get<StatefulSet>("statefulsets", "deposito")).spec.replicas;

      await step("install the released chart", async () => {
        await namespace.helm(["install", "store", released, "--values=-"], JSON.stringify(second.values));
      });
      await step("upgrade to today's chart", async () => {
        await namespace.apply(first.values, "--reuse-values");
        assert.deepEqual(await accessTo(kubelet), first.access);
      });

      await step("add a pod", async () => {
        await namespace.apply({ ...base, replicas: 2 }, "--wait");
      });
      await step("an upgrade to fewer pods is refused", async () => {
        await assert.rejects(namespace.apply(base), /check-replicas/);
      });
      await step("a rollback to fewer pods is refused", async () => {
        await assert.rejects(namespace.helm(["rollback", "store", "2"]), /check-replicas/);
        assert.equal(await replicas(), 2);
      });

      await step("remove the member as advised", async () => {
        const [advice] =
          /(?<=exec deposito-0 -- )deposito node remove .*/.exec(kubelet.logs()) ?? assert.fail("no advice");
        const { code, output } = await kubelet.pod("deposito-0").exec(...advice.split(" "), "--force");
        assert.equal(code, 0, output);
      });
      await step("roll back to one pod", async () => {
        await namespace.helm(["rollback", "store", "2", "--wait"]);
        assert.equal(await replicas(), 1);
        assert.deepEqual(await accessTo(kubelet), first.access);
      });
    }),
);

test("Chart: a store that is down can be rolled back, but not to fewer pods", { skip }, (t) =>
  inNamespace(t, "down", async ({ namespace, kubelet }) => {
    // The set-up would wait for the store.
    const idle = { ...base, withdrawRemoved: false };
    kubelet.unschedulable.add("deposito-0").add("deposito-1");
    await namespace.apply(idle);
    await namespace.apply({ ...idle, replicas: 2 });
    await namespace.helm(["rollback", "store", "2"]);

    kubelet.unschedulable.delete("deposito-1");
    const pod = await kubelet.waitUntilRunning("deposito-1");
    await waitUntil("the second pod has a name", () => pod.isSettled);
    await assert.rejects(namespace.helm(["rollback", "store", "1"]), /check-replicas/);
    assert.match(kubelet.logs(), /does not say whether it needs that pod/);

    // The documented way out of `pending-rollback`.
    await namespace.helm(["rollback", "store", "3"]);
    await namespace.apply({ ...idle, replicas: 2 });
  }),
);

interface Scene {
  readonly namespace: Namespace;
  readonly kubelet: Kubelet;
  readonly folder: string;
  /** Runs a subtest, which shows the runner that a long test makes progress. A failed step ends the test. */
  readonly step: (title: string, act: () => Promise<void>) => Promise<void>;
}

interface Manifest extends KubernetesObject {
  readonly kind: string;
}

interface Job extends KubernetesObject {
  readonly status: { readonly succeeded?: number };
}

async function inNamespace(t: TestContext, name: string, act: (scene: Scene) => Promise<void>): Promise<void> {
  started ??= Promise.all([ControlPlane.start(), buildImage()]);
  const [plane, image] = await started;
  const namespace = await plane.createNamespace(name);
  const kubelet = new Kubelet({ namespace, image, network: await createNetwork(t) });
  const step: Scene["step"] = async (title, run) => {
    let running: Promise<void> | undefined;
    await t.test(title, () => {
      running = run();
      return running;
    });
    // `t.test` resolves even if the subtest failed.
    await running;
  };
  try {
    await kubelet.supervise(act({ namespace, kubelet, step, folder: mkdtempSync(join(image.scratch, "chart-")) }));
  } catch (cause) {
    throw new Error(`${String(cause)}\n${kubelet.logs()}`, { cause });
  } finally {
    await kubelet.close();
  }
}

function signedWith(password: string): readonly string[] {
  return [
    "--aws-sigv4",
    "aws:amz:us-east-1:s3",
    "--user",
    `app:${password}`,
    "-H",
    "x-amz-content-sha256: UNSIGNED-PAYLOAD",
  ];
}

/** Who can do what with a file in the bucket, in alphabetical order. */
async function accessTo(kubelet: Kubelet): Promise<readonly string[]> {
  const curl = [
    "curl",
    "--silent",
    "--output",
    "/dev/null",
    "--write-out",
    "%{http_code}",
    "http://localhost:9000/reports/file",
  ];
  const allowed: string[] = [];
  for (const [verb, request] of Object.entries({ writes: ["--request", "PUT", "--data-binary", "figures"], reads: [] }))
    for (const who of ["everyone", "first-password", "second-password"]) {
      const { output } = await kubelet
        .pod("deposito-0")
        .exec(...curl, ...request, ...(who === "everyone" ? [] : signedWith(who)));
      if (output === "200") allowed.push(`${who} ${verb}`);
      else assert.equal(output, "403", `${who} ${verb}`);
    }
  return allowed.sort();
}

function jobsOf(objects: readonly Manifest[]): readonly string[] {
  return objects.filter(({ kind }) => kind === "Job").map(({ metadata }) => metadata.name);
}

/** Like `kubectl apply`: creates or patches each object, knows no hooks, and deletes nothing. */
async function applyObjects(namespace: Namespace, objects: readonly Manifest[]): Promise<void> {
  for (const object of objects) {
    const resource = `${object.kind.toLowerCase()}s` as Resource;
    const { name } = object.metadata;
    const exists = (await namespace.list<KubernetesObject>(resource)).some(({ metadata }) => metadata.name === name);
    await (exists ? namespace.send("PATCH", resource, name, object) : namespace.send("POST", resource, "", object));
  }
}

/** A chart that depends on ours. Its pod is ready only while the first password can list the bucket. */
function writeApplicationChart(folder: string, bucketUrl: string): void {
  const dependencies = [{ name: "deposito", version: "*", condition: "deposito.enabled" }];
  const container = {
    name: "shop",
    image: "deposito",
    command: ["sleep", "infinity"],
    readinessProbe: {
      exec: { command: ["curl", "--fail", ...signedWith("first-password"), bucketUrl] },
      periodSeconds: 2,
    },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
  };
  const ids = { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 };
  const spec = {
    automountServiceAccountToken: false,
    securityContext: { ...ids, seccompProfile: { type: "RuntimeDefault" } },
    containers: [container],
  };
  const write = (path: string, content: object) => writeFileSync(join(folder, path), JSON.stringify(content, null, 2));
  cpSync(chartFolder, join(folder, "charts", "deposito"), { recursive: true });
  mkdirSync(join(folder, "templates"));
  write("Chart.yaml", { apiVersion: "v2", name: "shop", version: "1.0.0", dependencies });
  write("templates/pod.yaml", { apiVersion: "v1", kind: "Pod", metadata: { name: "shop" }, spec });
}
