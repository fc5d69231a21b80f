import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { parse } from "yaml";
import { lacksNginx } from "../support/nginx.ts";
import { until } from "../support/until.ts";
import { send } from "./support/application.ts";
import { type Container, type NetworkHost, startContainer } from "./support/container.ts";
import { buildImage, type Image, locate, whyNoImage } from "./support/image.ts";
import { createNetwork, whyNoNetwork } from "./support/network.ts";

// Runs the files in cluster-config/compose/, with each service in a network namespace of its own.

interface ComposeService {
  readonly command: readonly string[];
  readonly hostname: string;
  readonly user: string;
  readonly cap_drop: readonly string[];
  readonly volumes: readonly string[];
  readonly healthcheck: { readonly test: readonly string[] };
}

const skip = whyNoImage();
const folder = join(import.meta.dirname, "..", "..", "cluster-config", "compose");
const environment = { DEPOSITO_ROOT_USER: "admin", DEPOSITO_ROOT_PASSWORD: "a-long-password" };
const application = { key: ["admin", "a-long-password"], bucket: "letters" } as const;
let built: Promise<Image> | undefined;

function servicesOf(file: string): Readonly<Record<string, ComposeService>> {
  return parse(readFileSync(join(folder, file), "utf8"), { merge: true }).services;
}

/** The service's volumes that are files beside the compose file. */
function filesOf({ volumes }: ComposeService) {
  const pairs = volumes.filter((volume) => volume.startsWith("./")).map((volume) => volume.split(":"));
  return pairs.map(([source = "", target = ""]) => ({ source: join(folder, source), target }));
}

async function startNode(t: TestContext, service: ComposeService, host?: NetworkHost): Promise<Container> {
  const { command, user, cap_drop: dropped, healthcheck } = service;
  const settings = { command, user, environment, dropsCapabilities: dropped.includes("ALL") };
  const options = { mounts: filesOf(service), host };
  return startContainer(
    t,
    await (built ??= buildImage()),
    { ...settings, healthcheck: healthcheck.test.slice(1) },
    options,
  );
}

/** This machine's nginx stands in for nginx's image, whose configuration includes `conf.d`. */
async function startProxy(t: TestContext, service: ComposeService, host: NetworkHost): Promise<Container> {
  const image = await (built ??= buildImage());
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  const main = join(image.scratch, "nginx.conf");
  const http = `http { access_log /dev/null; ${paths.join(" ")} include /etc/nginx/conf.d/*.conf; }`;
  writeFileSync(main, `daemon off; master_process off; pid nginx.pid; error_log stderr; events { } ${http}`);
  const mounts = [
    { source: locate("nginx") ?? "", target: "/nginx/nginx" },
    { source: main, target: "/nginx/nginx.conf" },
    ...filesOf(service),
  ];
  const entrypoint = "/nginx/nginx -p /dev/shm/ -e stderr -c /nginx/nginx.conf".split(" ");
  const healthcheck = service.healthcheck.test.slice(1);
  return startContainer(t, image, { entrypoint, user: "1000:1000", healthcheck }, { mounts, host });
}

test("Compose: the file for one machine gives a healthy server with the chosen key", { skip }, async (t) => {
  const container = await startNode(t, servicesOf("one-machine.yaml")["deposito"] ?? assert.fail());
  await container.healthy();
  await send(container, application, { method: "PUT", path: "" });
});

test("Compose: three nodes behind nginx take a large signed upload, and serve it without the first node", {
  skip: skip || lacksNginx || whyNoNetwork(),
}, async (t) => {
  const { nginx = assert.fail(), ...services } = servicesOf("three-nodes.yaml");
  const network = await createNetwork(t);
  const hostOf = (name: string) => ({ network, name, names: ["nginx", ...Object.keys(services)] });
  const nodes: Container[] = [];
  for (const service of Object.values(services)) nodes.push(await startNode(t, service, hostOf(service.hostname)));
  for (const node of nodes) await node.healthy();
  const proxy = await startProxy(t, nginx, hostOf("nginx"));
  await proxy.healthy();
  const curl = `curl --silent --show-error --fail-with-body --user ${application.key.join(":")}`;
  const signed = `${curl} --aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD'`;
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

  await nodes[0]?.stop();

  for (const _ of nodes) {
    const [headers = "", body] = (await run(`${signed} --include ${url}`)).split("\r\n\r\n");
    assert.match(headers, /^x-amz-meta-first_name: Ana/im);
    assert.ok(body === "7".padStart(size, "0"), "the bytes differ");
  }
  await run(`${curl} http://nginx:9001/v1/cluster`);
});
