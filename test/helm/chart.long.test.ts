import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseAllDocuments } from "yaml";
import { ControlPlane, chartFolder, type Namespace, waitUntil, whyNoControlPlane } from "./support/control-plane.ts";
import {
  type Data,
  type KubernetesObject,
  matches,
  type Pod,
  type Service,
  type ServiceMonitor,
  type StatefulSet,
} from "./support/objects.ts";

// What real helm and a real API server make of the chart. No pod runs here: see life-cycle.long.test.ts.

const skip = whyNoControlPlane();
let started: Promise<ControlPlane> | undefined;
const thePlane = () => (started ??= ControlPlane.start());
const createNamespace = async (name: string) => (await thePlane()).createNamespace(name);
after(async () => (await started)?.close());

/** The StatefulSet's pods exist only if they meet the namespace's security level. */
async function admittedPods(namespace: Namespace, count: number): Promise<readonly Pod[]> {
  const servers = async () =>
    (await namespace.list<Pod>("pods")).filter((pod) => matches({ "app.kubernetes.io/component": "server" }, pod));
  await waitUntil(`${count} pods are admitted`, async () => (await servers()).length === count);
  return await servers();
}

test("Chart: helm lint finds nothing", { skip }, async () => {
  const { code, output } = await (await thePlane()).helm(["lint", "--strict", chartFolder]);
  assert.equal(code, 0, output);
});

test("Chart: generated secrets outlive an upgrade and a reinstall; a new one restarts the pods", { skip }, async () => {
  const namespace = await createNamespace("defaults");
  const secrets = async () => (await namespace.get<Data>("secrets", "store-deposito-secrets")).data;
  const template = async () => (await namespace.get<StatefulSet>("statefulsets", "store-deposito")).spec.template;
  await namespace.apply({}, "--no-hooks");
  const [generated, installed] = [await secrets(), await template()];
  await admittedPods(namespace, 3);
  assert.deepEqual(Object.keys(generated), ["adminToken", "joinSecret", "rootPassword", "rootUser"]);
  assert.equal(new Set(Object.values(generated)).size, 4);

  await namespace.apply({ buckets: [{ name: "photos" }] }, "--no-hooks");
  assert.deepEqual([await secrets(), await template()], [generated, installed]);

  await namespace.helm(["uninstall", "store"]);
  await namespace.apply({}, "--no-hooks");
  assert.deepEqual(await secrets(), generated);

  for (const part of ["rootKey", "clusterSecrets"]) {
    await namespace.apply({ [part]: { existingSecret: "store-deposito-secrets" } }, "--no-hooks");
    assert.deepEqual(await secrets(), generated);
  }

  await namespace.apply({ rootKey: { password: "a new password" } }, "--no-hooks");
  assert.deepEqual(await secrets(), { ...generated, rootPassword: btoa("a new password") });
  assert.notDeepEqual(await template(), installed);
});

test("Chart: one pod runs the same command, and existing Secrets replace all generated ones", { skip }, async () => {
  const namespace = await createNamespace("single");
  const values = {
    replicas: 1,
    rootKey: { existingSecret: "root" },
    clusterSecrets: { existingSecret: "cluster" },
    persistence: { existingClaim: "minio" },
    antiAffinity: "none",
    disruptionBudget: false,
  };

  const manifests = await namespace
    .apply(values, "--no-hooks")
    .then(() => namespace.helm(["get", "manifest", "store"]));

  assert.doesNotMatch(manifests, /kind: (?:Secret|PodDisruptionBudget|PersistentVolumeClaim)|affinity/i);
  const [pod] = await admittedPods(namespace, 1);
  const { args, env = [] } = pod?.spec.containers[0] ?? {};
  assert.equal(args?.[1], "http://store-deposito-0.store-deposito-pods.single.svc.cluster.local:9000/data1");
  assert.deepEqual(
    env.map(({ valueFrom }) => valueFrom?.secretKeyRef.name),
    ["root", "root", "cluster", "cluster"],
  );
  assert.equal(pod?.spec.volumes.find(({ name }) => name === "data1")?.persistentVolumeClaim?.claimName, "minio");
});

test("Chart: the API server accepts every option, and values arrive as the text that they were", { skip }, async () => {
  const namespace = await createNamespace("everything");
  const text = `"a": 'b' # {{ .Release.Name }} \\n $(DEPOSITO_ROOT_PASSWORD) é`;
  const texts = { note: `${text}\n---\nx: y` };
  const statements = [{ Sid: text, Effect: "Allow", Action: ["s3:GetObject"], Resource: ["arn:aws:s3:::123/*"] }];
  await namespace.apply(
    {
      replicas: 4,
      fullnameOverride: "no",
      image: { repository: "registry.example.org/deposito", tag: "1.10", pullSecrets: ["123"] },
      rootKey: { user: "null", password: text },
      buckets: [{ name: "123", public: false, versioning: "suspended" }],
      policies: [{ name: "*yes", statements }],
      users: [{ name: "0x10", password: text, policies: ["*yes"] }],
      persistence: { disks: 2, size: "1Ti", storageClass: "1e3" },
      service: { type: "LoadBalancer", s3Port: 443, annotations: texts },
      ingress: {
        className: "true",
        annotations: texts,
        s3: { host: "s3.example.org", tlsSecret: "off" },
        console: { host: "console.example.org" },
      },
      tls: { existingSecret: "456" },
      monitoring: { serviceMonitor: true, alertRules: true, labels: { release: "on" } },
      antiAffinity: "preferred",
      config: { s3: { region: text }, limits: { maxFileBytes: 2 ** 40 } },
      env: texts,
      envFrom: [{ secretRef: { name: "more" } }],
      podSecurityContext: { runAsUser: 1_000_680_000, fsGroup: null },
      podLabels: { tier: "1" },
      podAnnotations: texts,
      nodeSelector: { storage: "true" },
      nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: {} }] },
      tolerations: [{ key: "storage", operator: "Exists" }],
      topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "ScheduleAnyway" }],
      priorityClassName: "system-cluster-critical",
      clusterDomain: "example.internal",
    },
    "--no-hooks",
  );

  const [pod = assert.fail()] = await admittedPods(namespace, 4);
  const { args, env = [] } = pod.spec.containers[0];
  assert.equal(args?.[1], "https://no-{0...3}.no-pods.everything.svc.example.internal:9000/data{1...2}");
  assert.equal(env.at(-1)?.value, texts.note.split("$").join("$$"));
  assert.equal((await namespace.list("persistentvolumeclaims")).length, 8);
  assert.equal((await namespace.list("ingresses")).length, 2);
  assert.equal(await namespace.readSecret({ name: "no-secrets", key: "rootPassword" }), text);
  assert.equal(await namespace.readSecret({ name: "no-users", key: hash("sha256", "0x10") }), text);
  const { data } = await namespace.get<Data>("configmaps", "no-set-up");
  assert.deepEqual([data["bucket-0.name"], data["user-0.name"], data["user-0.policies"]], ["123", "0x10", "*yes"]);
  assert.deepEqual(JSON.parse(data["policy-0.json"] ?? ""), { Version: "2012-10-17", Statement: statements });
  assert.deepEqual(JSON.parse((await namespace.get<Data>("configmaps", "no-config")).data["config.json"] ?? ""), {
    consoleUrl: "http://console.example.org",
    s3: { url: "https://s3.example.org", region: text },
    limits: { maxFileBytes: 2 ** 40 },
  });
  assert.doesNotMatch(await namespace.helm(["get", "hooks", "store"]), new RegExp(`Release.Name|${btoa('"a": \'')}`));

  const { spec: monitor } = await namespace.get<ServiceMonitor>("servicemonitors", "no");
  const scraped = (await namespace.list<Service>("services")).filter((s) => matches(monitor.selector.matchLabels, s));
  assert.deepEqual(
    scraped.map(({ spec }) => [spec.clusterIP, spec.publishNotReadyAddresses]),
    [["None", true]],
  );
  const rules = JSON.stringify(await namespace.get<KubernetesObject>("prometheusrules", "no"));
  const source = readFileSync(join(chartFolder, "files", "alerts.yaml"), "utf8");
  assert.deepEqual(rules.match(/(?<="alert":")\w+/g), source.match(/(?<=alert: )\w+/g));
  assert.match(rules, /Node {{ \$labels\.subject }} is unreachable/);
});

test("Chart: other manifests find a password by its user's position in the values", { skip }, async () => {
  const namespace = await createNamespace("passwords");
  const users = [
    { name: "backup", policies: ["readonly"], existingSecret: { name: "backup", key: "password" } },
    { name: "app", policies: ["readonly"], password: "app-password" },
  ];
  await namespace.apply({ users }, "--no-hooks");
  assert.equal(await namespace.readSecret({ name: "store-deposito-users", key: "user-1.password" }), "app-password");
});

test("Chart: under Helm, the set-up's hook has a fixed name, and its log does not expire", { skip }, async () => {
  const namespace = await createNamespace("hook");
  await namespace.apply({ buckets: [{ name: "photos" }] }, "--no-hooks");
  const hooks = parseAllDocuments(await namespace.helm(["get", "hooks", "store"]));
  const job = hooks.find((hook) => hook.getIn(["metadata", "name"]) === "store-deposito-set-up") ?? assert.fail();
  assert.equal(job.getIn(["spec", "ttlSecondsAfterFinished"]), undefined);
});

async function render(values: object): Promise<string> {
  const all = { ...values, rootKey: { existingSecret: "root" }, clusterSecrets: { existingSecret: "cluster" } };
  const { code, output } = await (await thePlane()).helm(["template", chartFolder, "--values=-"], JSON.stringify(all));
  assert.equal(code, 0, output);
  return output;
}

test("Chart: two renderings differ only if there is a set-up to repeat", { skip }, async () => {
  const none = { withdrawRemoved: false };
  assert.equal(await render(none), await render(none));
  for (const values of [{ ...none, buckets: [{ name: "photos" }] }, {}])
    assert.notEqual(await render(values), await render(values));
});

test("Chart: with stableJobNames, nothing depends on chance, and only a Secret on a password", { skip }, async () => {
  const renderWith = async (password: string) => {
    const text = await render({ stableJobNames: true, users: [{ name: "app", policies: ["readonly"], password }] });
    return text.replaceAll(btoa(password), "");
  };
  assert.equal(await renderWith("first-password"), await renderWith("second-password"));
});

for (const program of ["helm", "helm3"])
  test(`Chart: ${program} rolls a refused upgrade back, and starts a set-up for each change of a password`, {
    skip: whyNoControlPlane(program),
  }, async () => {
    const namespace = await createNamespace(program);
    const helm = (args: readonly string[], input?: string) => namespace.helm([...args, "--no-hooks"], input, program);
    const backup = { name: "backup", policies: ["readonly"], existingSecret: { name: "backup", key: "password" } };
    const deploy = (password: string, size = "1Gi") =>
      helm(
        ["upgrade", "--install", "store", chartFolder, "--values=-"],
        JSON.stringify({ persistence: { size }, users: [backup, { name: "app", policies: ["readonly"], password }] }),
      );
    const seen = new Set<string>();
    const countSetUps = async () => {
      for (const { metadata } of await namespace.list<KubernetesObject>("jobs")) seen.add(metadata.uid);
      return seen.size;
    };

    await namespace.createSecret("backup", { password: "first-password" });
    await deploy("first-password");
    assert.equal(await countSetUps(), 1);
    await assert.rejects(deploy("first-password", "2Gi"), /Forbidden/);
    await helm(["rollback", "store", "1"]);
    if (program === "helm3") await helm(["upgrade", "store", chartFolder, "--reuse-values", "--force"]);
    await deploy("first-password");
    assert.equal(await countSetUps(), 1);

    await deploy("second-password");
    assert.equal(await countSetUps(), 2);
    await helm(["rollback", "store"]);
    assert.equal(await countSetUps(), 3);
    await namespace.send("PATCH", "secrets", "backup", { stringData: { password: "second-password" } });
    await deploy("first-password");
    assert.equal(await countSetUps(), 4);

    const [job = assert.fail()] = await namespace.list<KubernetesObject>("jobs");
    await namespace.send("PATCH", "jobs", job.metadata.name, { spec: { activeDeadlineSeconds: 1 } });
    await waitUntil("the Job fails", async () => JSON.stringify(await namespace.list("jobs")).includes('"Failed"'));
    await deploy("first-password");
    assert.equal(await countSetUps(), 5);
  });

test("Chart: values that return after a refused upgrade are set up again", { skip }, async () => {
  const namespace = await createNamespace("returning");
  const deploy = (isPublic: boolean, size: string) =>
    namespace.apply({ buckets: [{ name: "photos", public: isPublic }], persistence: { size } }, "--no-hooks");
  const jobs = async () => (await namespace.list<KubernetesObject>("jobs")).map(({ metadata }) => metadata.uid);
  await deploy(false, "1Gi");
  await assert.rejects(deploy(true, "2Gi"), /Forbidden/);
  const earlier = await jobs();

  await deploy(false, "1Gi");

  assert.equal((await jobs()).filter((job) => !earlier.includes(job)).length, 1);
});

test("Chart: rendered against the cluster, a changed password gets a new Job", { skip }, async () => {
  const namespace = await createNamespace("server-side");
  const valuesWith = (password: string) => ({ users: [{ name: "app", policies: ["readonly"], password }] });
  await namespace.apply(valuesWith("first-password"), "--no-hooks");
  const [earlier = assert.fail()] = await namespace.list<KubernetesObject>("jobs");

  const text = await namespace.helm(
    ["template", "store", chartFolder, "--dry-run=server", "--no-hooks", "--values=-"],
    JSON.stringify(valuesWith("second-password")),
  );

  const job = parseAllDocuments(text).find((object) => object.get("kind") === "Job") ?? assert.fail(text);
  assert.notEqual(job.getIn(["metadata", "name"]), earlier.metadata.name);
});

test("Chart: the values can give every container a limit, as a quota demands", { skip }, async () => {
  const resources = { limits: { cpu: 2 } };
  const output = await render({ buckets: [{ name: "photos" }], resources, jobResources: resources });
  assert.equal(output.match(/"limits":{"cpu":2/g)?.length, output.match(/ image: /g)?.length ?? assert.fail(output));
});

test("Chart: values that it cannot honour are refused, and no password is printed", { skip }, async () => {
  const plane = await thePlane();
  const user = { name: "app", policies: ["readonly"] };
  for (const [values, reason] of [
    [{ replica: 3 }, /'?replica'? (?:is )?not allowed/],
    [{ ingress: { s3: { hosts: [] } } }, /'?hosts'? (?:is )?not allowed/],
    [{ buckets: [{ name: "site", policy: "download" }] }, /'?policy'? (?:is )?not allowed/],
    [{ enabled: false }, /add `condition: deposito.enabled`/],
    [{ replicas: 0 }, /replicas/],
    [{ rootKey: { password: 12_345_678 } }, /password.*string/],
    [{ rootKey: { password: "hunter2" } }, /rootKey.password must have 8 or more bytes/],
    [{ rootKey: { existingSecret: "root", user: "admin" } }, /remove rootKey.user/],
    [{ users: [user] }, /app needs either password or existingSecret/],
    [{ users: [{ ...user, password: "hunter2\nand more" }] }, /password of app must have/],
    [{ buckets: [{ name: "site" }, { name: "site", public: true }] }, /buckets has site twice/],
    [{ persistence: { existingClaim: "minio" } }, /set replicas and persistence.disks to 1/],
    [{ tls: { insecureSkipVerify: true } }, /set tls.existingSecret/],
    [{ ingress: { s3: { tlsSecret: "tls" } } }, /set ingress.s3.host/],
    [{ env: { MINIO_ROOT_PASSWORD: "hunter2" } }, /use rootKey/],
    [{ podLabels: { "app.kubernetes.io/name": "other" } }, /selects the pods/],
    [{ fullnameOverride: "x".repeat(53) }, /at most 52/],
  ] as const) {
    const { code, output } = await plane.helm(["template", chartFolder, "--values=-"], JSON.stringify(values));
    assert.equal(code, 1, JSON.stringify(values));
    assert.match(output, reason);
    assert.doesNotMatch(output, /hunter2/);
  }
});
