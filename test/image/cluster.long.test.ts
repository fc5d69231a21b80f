import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parse } from "yaml";
import { buildRelease, lastRelease as release, skipWithout } from "../released/builds.ts";
import { lacksNginx } from "../support/nginx.ts";
import { temporaryFolder } from "../support/serve.ts";
import { until } from "../support/until.ts";
import { send } from "./support/application.ts";
import {
  addressOf,
  type Container,
  type ContainerOptions,
  type NetworkHost,
  startContainer,
} from "./support/container.ts";
import { buildImage, type Image, locate, whyNoImage } from "./support/image.ts";
import { createNetwork, whyNoNetwork } from "./support/network.ts";

// Runs the files in cluster-config/compose/, with each service in a network namespace of its own.

interface ComposeService {
  /** That of the compose file. */
  readonly folder: string;
  readonly command?: readonly string[];
  readonly networks?: { readonly default: { readonly aliases: readonly string[] } };
  readonly hostname: string;
  readonly user: string;
  readonly cap_drop: readonly string[];
  readonly volumes: readonly string[];
  readonly healthcheck: { readonly test: readonly string[] };
}

const skip = whyNoImage();
const todaysFolder = join(import.meta.dirname, "..", "..", "cluster-config", "compose");
const environment = { DEPOSITO_ROOT_USER: "admin", DEPOSITO_ROOT_PASSWORD: "a-long-password" };
const application = { key: ["admin", "a-long-password"], bucket: "letters" } as const;
const curl = `curl --silent --show-error --fail-with-body --user ${application.key.join(":")}`;
const signed = `${curl} --aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD'`;
let built: Promise<Image> | undefined;

function servicesOf(file: string, folder = todaysFolder): Readonly<Record<string, ComposeService>> {
  const services: Readonly<Record<string, ComposeService>> = parse(readFileSync(join(folder, file), "utf8"), {
    merge: true,
  }).services;
  return Object.fromEntries(Object.entries(services).map(([name, service]) => [name, { ...service, folder }]));
}

/** The service's volumes that are files beside the compose file. */
function filesOf({ volumes, folder }: ComposeService) {
  const pairs = volumes.filter((volume) => volume.startsWith("./")).map((volume) => volume.split(":"));
  return pairs.map(([source = "", target = ""]) => ({ source: join(folder, source), target }));
}

async function startNode(t: TestContext, service: ComposeService, more: ContainerOptions = {}): Promise<Container> {
  const { command, user, cap_drop: dropped, healthcheck } = service;
  const settings = { command, user, environment, dropsCapabilities: dropped.includes("ALL") };
  const options = { ...more, mounts: [...filesOf(service), ...(more.mounts ?? [])] };
  return startContainer(
    t,
    await (built ??= buildImage()),
    { ...settings, healthcheck: healthcheck.test.slice(1) },
    options,
  );
}

/** This machine's nginx stands in for nginx's image, whose configuration includes `conf.d`. */
async function startProxy(
  t: TestContext,
  service: ComposeService,
  host: NetworkHost,
  records: string,
): Promise<Container> {
  const image = await (built ??= buildImage());
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  const main = join(image.scratch, "nginx.conf");
  const http = `http { access_log /dev/null; ${paths.join(" ")} include /etc/nginx/conf.d/*.conf; }`;
  writeFileSync(main, `user root; master_process off; pid nginx.pid; error_log stderr; events { } ${http}`);
  const launcher = join(image.scratch, "nginx");
  writeFileSync(launcher, '#!/bin/sh\nexec /nginx/nginx -p /dev/shm/ -e stderr -c /nginx/nginx.conf "$@"\n', {
    mode: 0o755,
  });
  // As under Podman, the name server is not at Docker's address.
  const resolvConf = join(image.scratch, "resolv.conf");
  writeFileSync(resolvConf, "search example\nnameserver 127.0.0.53\n");
  const mounts = [
    { source: locate("nginx") ?? "", target: "/nginx/nginx" },
    { source: launcher, target: "/usr/sbin/nginx" },
    { source: resolvConf, target: "/etc/resolv.conf" },
    { source: mkdtempSync(join(image.scratch, "resolver-")), target: "/etc/nginx/nodes", isWritable: true },
    { source: join(import.meta.dirname, "support", "name-server-child.ts"), target: "/dns/server.mts" },
    { source: records, target: "/dns/records" },
    { source: main, target: "/nginx/nginx.conf" },
    ...filesOf(service),
  ];
  const entrypoint = [
    "sh",
    "-c",
    '/opt/deposito/node/bin/node /dns/server.mts 127.0.0.53 /dns/records & exec "$@"',
    "sh",
  ];
  const command = service.command?.map((word) => word.replaceAll("$$", "$")) ?? ["nginx", "-g", "daemon off;"];
  const healthcheck = service.healthcheck.test.slice(1);
  return startContainer(t, image, { entrypoint, command, user: "0:0", healthcheck }, { mounts, host });
}

/** Tells the proxy's name server of a running container. Returns a function that undoes it. */
function addRecords(records: string, { hostname, networks }: ComposeService, names: readonly string[]): () => void {
  const files = [hostname, ...(networks?.default.aliases ?? [])].map((name) =>
    join(records, `${name}@${addressOf(names, hostname)}`),
  );
  for (const file of files) writeFileSync(file, "");
  return () => {
    for (const file of files) rmSync(file);
  };
}

/** Runs the command that the head of the compose file gives for the first start. Returns the volumes with the store. */
async function createStore(t: TestContext, service: ComposeService, more: ContainerOptions = {}) {
  const head = readFileSync(join(service.folder, more.host ? "three-nodes.yaml" : "one-machine.yaml"), "utf8");
  const [, words = ""] = /^# .* run --rm .* (server .*)$/m.exec(head) ?? [];
  const byHand = await startNode(t, { ...service, command: words.replaceAll("'", "").split(" ") }, more);
  await until("it is ready", () => byHand.output().includes(" is ready"));
  await byHand.stop();
  return byHand.volumes;
}

test("Compose: the file for one machine refuses an empty volume, and serves a store with the chosen key", {
  skip,
}, async (t) => {
  const service = servicesOf("one-machine.yaml")["deposito"] ?? assert.fail();
  const unmounted = await startNode(t, service);
  assert.notEqual((await unmounted.exited()).code, 0);
  assert.match(unmounted.output(), /--existing forbids a new store/);

  const container = await startNode(t, service, {
    volumes: await createStore(t, service, { volumes: unmounted.volumes }),
  });
  await container.healthy();
  await send(container, application, { method: "PUT", path: "" });
});

test("Compose: the file for a lent disk refuses an empty folder, resumes a loan, and logs no key", {
  skip,
}, async (t) => {
  const service = servicesOf("lend.yaml")["lend"] ?? assert.fail();
  const unmounted = await startNode(t, service);
  assert.notEqual((await unmounted.exited()).code, 0);
  assert.match(unmounted.output(), /is its disk mounted/);
  const { volumes } = unmounted;
  const command = ["lend", "/data", "--quota", "1GiB", "--advertise", "spare.example.com"];
  const byHand = await startNode(t, { ...service, command }, { volumes });
  await byHand.healthy();
  await byHand.stop();

  const container = await startNode(t, service, { volumes });

  await container.healthy();
  await until("it has announced itself", () => container.output().includes("http://spare.example.com:9700/lent"));
  const { secret } = JSON.parse((await container.exec("deposito", "lend", "/data", "--show", "--json")).output);
  assert.deepEqual([byHand.output().includes(secret), container.output().includes(secret)], [false, false]);
});

test("Compose: nginx starts with two of three nodes, takes a large signed upload, and follows the names of the nodes", {
  skip: skip || lacksNginx || whyNoNetwork(),
}, async (t) => {
  const { nginx = assert.fail(), ...services } = servicesOf("three-nodes.yaml");
  const network = await createNetwork(t);
  const names = ["nginx", ...Object.keys(services)];
  const hostOf = (name: string) => ({ network, name, names });
  const nodes: Container[] = [];
  const [first = assert.fail(), ...others] = Object.values(services);
  for (const service of others) nodes.push(await startNode(t, service, { host: hostOf(service.hostname) }));
  const host = hostOf(first.hostname);
  nodes.unshift(await startNode(t, first, { host, volumes: await createStore(t, first, { host }) }));
  for (const node of nodes) await node.healthy();
  const records = temporaryFolder(t);
  const register = (name: string) => addRecords(records, services[name] ?? assert.fail(), names);
  const unregisterFirst = register("node1");
  register("node2");
  const proxy = await startProxy(t, nginx, { ...hostOf("nginx"), names: ["nginx", "node1", "node2"] }, records);
  await proxy.healthy();
  const run = async (script: string): Promise<string> => {
    const { code, output } = await proxy.job(script);
    assert.equal(code, 0, `${script}: ${output.slice(0, 1000)}`);
    return output;
  };
  await until("the root key exists", async () => (await proxy.job(`${signed} http://nginx:9000/`)).code === 0);
  await run(`${signed} --request PUT http://nginx:9000/letters`);
  // nginx's defaults refuse a body over 1 MiB, and drop a header with an underscore.
  const [url, size] = ["http://nginx:9000/letters/a%20long//letter", 3_000_000];
  await run(
    `printf %0${size}d 7 | ${signed} --request PUT --data-binary @- --header 'x-amz-meta-first_name: Ana' ${url}`,
  );

  register("node3");
  const third =
    (await run(`curl --silent --fail http://${addressOf(names, "node3")}:9001/livez`)).match(/"node":"[^"]+"/)?.[0] ??
    assert.fail();
  await until("nginx finds the third node", async () =>
    (await proxy.job("curl --silent http://nginx:9001/livez")).output.includes(third),
  );
  await nodes[0]?.stop();
  unregisterFirst();

  for (const _ of nodes) {
    const [headers = "", body] = (await run(`${signed} --include ${url}`)).split("\r\n\r\n");
    assert.match(headers, /^x-amz-meta-first_name: Ana/im);
    assert.ok(body === "7".padStart(size, "0"), "the bytes differ");
  }
  await run(`${curl} http://nginx:9001/v1/cluster`);
});

for (const file of ["one-machine.yaml", "three-nodes.yaml"])
  test(`Compose: ${file} of ${release} keeps its data with today's image, and then with today's file`, {
    skip: skip || lacksNginx || whyNoNetwork() || skipWithout(release),
  }, async (t) => {
    const { root, command } = buildRelease(release);
    const launcher = join(temporaryFolder(t), "deposito");
    writeFileSync(launcher, `#!/bin/sh\nexec /opt/deposito/node/bin/node '${command}' "$@"\n`, { mode: 0o755 });
    const volumes = new Map<string, Pick<Container, "volumes">>();
    /** Starts the services, runs curl once for each of the requests, and stops them. Returns the responses. */
    const up = async (folder: string, requests: readonly string[], mounts: ContainerOptions["mounts"] = []) => {
      const { nginx, ...services } = servicesOf(file, folder);
      const place = { network: await createNetwork(t), names: ["nginx", ...Object.keys(services)] };
      const records = temporaryFolder(t);
      const containers: Container[] = [];
      for (const [name, service] of Object.entries(services)) {
        const node = await startNode(t, service, { ...volumes.get(name), mounts, host: { ...place, name } });
        volumes.set(name, { volumes: node.volumes });
        addRecords(records, { ...service, hostname: name }, place.names);
        containers.push(node);
      }
      if (nginx !== undefined) containers.push(await startProxy(t, nginx, { ...place, name: "nginx" }, records));
      for (const container of containers) await container.healthy();
      const front = containers.at(-1) ?? assert.fail();
      await until("the root key exists", async () => (await front.job(`${signed} http://127.0.0.1:9000/`)).code === 0);
      const { code, output } = await front.job(requests.map((request) => `${signed} ${request}`).join(" && "));
      assert.equal(code, 0, output);
      await Promise.all(containers.map((container) => container.stop()));
      return output;
    };
    const [released, bucket] = [join(root, "cluster-config", "compose"), "http://127.0.0.1:9000/letters"];
    const writes = [`--request PUT ${bucket}`, `--request PUT --data-binary hello ${bucket}/letter`];
    await up(released, writes, [{ source: launcher, target: "/opt/deposito/deposito" }]);

    for (const folder of [released, todaysFolder]) assert.equal(await up(folder, [`${bucket}/letter`]), "hello");
  });
