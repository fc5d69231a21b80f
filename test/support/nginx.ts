/** Puts real nginx in front of one node's ports or of three nodes, configured with the blocks of the manual. */

import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { lacksOpenssl, TestAuthority } from "./certificates.ts";
import { freePorts } from "./free-ports.ts";
import { until } from "./until.ts";

/** The skip reason for tests that need nginx; false if they can run. */
export const lacksNginx: string | false =
  spawnSync("nginx", ["-v"]).status === 0 ? lacksOpenssl : "NOT RUN: nginx is not installed";

/** One `server` of nginx, on a port of its own. */
export interface Site {
  readonly upstreamPort: number;
  /** Serves the upstream under this path, such as `/store`, and nothing outside it. */
  readonly path?: string;
  /** Serves `http://127.0.0.1` instead of `https://files.test`, a name that only the tests' browser resolves. */
  readonly isPlain?: boolean;
  /** Changes the manual's block, to make an operator's mistake. */
  readonly edit?: (block: string) => string;
}

export interface Nginx {
  /** The URL of each site, without a final slash. A browser needs `ignoreHTTPSErrors`. */
  readonly urls: readonly string[];
}

const manual = readFileSync(new URL("../../docs/guide/05-https.md", import.meta.url), "utf8");
const [, manualBlock = ""] = /```nginx\n[^`]*?(location \/ \{[^}]*\}\n)/.exec(manual) ?? [];

/** Resolves when nginx listens. It is stopped after the test. */
export async function startNginx(t: Pick<TestContext, "after">, sites: readonly Site[]): Promise<Nginx> {
  const folder = mkdtempSync(join(tmpdir(), "deposito-nginx-"));
  const ports = await freePorts(sites.length);
  const { certificate, key } = new TestAuthority(folder).issue({ names: "DNS:files.test" });
  const servers = sites.map((site, at) => serverBlock(site, ports[at] ?? 0));
  const tls = `ssl_certificate ${certificate}; ssl_certificate_key ${key};`;
  await run(t, folder, [tls, ...servers]);
  const urlOf = ({ isPlain = false, path = "" }: Site, at: number) =>
    `${isPlain ? "http://127.0.0.1" : "https://files.test"}:${ports[at]}${path}`;
  return { urls: sites.map(urlOf) };
}

/** Serves three nodes, given as `host:port`, with the manual's file for three machines. `caFile` verifies the URL. */
export async function startNginxForThree(
  t: Pick<TestContext, "after">,
  nodes: readonly string[],
): Promise<{ readonly url: string; readonly caFile: string }> {
  const page = readFileSync(new URL("../../docs/how-to/three-machines.md", import.meta.url), "utf8");
  const [, file = ""] = /```nginx\n([^`]*)```/.exec(page) ?? [];
  const folder = mkdtempSync(join(tmpdir(), "deposito-nginx-"));
  const [port = 0] = await freePorts(1);
  const authority = new TestAuthority(folder);
  const { certificate, key } = authority.issue();
  const local = file
    .replaceAll(/10\.0\.0\.(\d):\d+/g, (_, number: string) => nodes[Number(number) - 1] ?? "")
    .replace("listen 443 ", `listen 127.0.0.1:${port} `)
    .replace(/\S+fullchain\.pem/, certificate)
    .replace(/\S+privkey\.pem/, key);
  assert.doesNotMatch(local, /^\s*(server|listen) (?!127\.0\.0\.1:|\{)/m, "an address of the manual was not replaced");
  await run(t, folder, [local]);
  return { url: `https://127.0.0.1:${port}`, caFile: authority.caFile };
}

/** Resolves when nginx listens. After the test, it stops nginx and removes `folder`. */
async function run(t: Pick<TestContext, "after">, folder: string, directives: readonly string[]): Promise<void> {
  writeFileSync(join(folder, "nginx.conf"), configuration(directives));
  const nginx = spawn("nginx", ["-p", `${folder}/`, "-c", "nginx.conf", "-e", "error.log"], { stdio: "inherit" });
  const ended = once(nginx, "exit");
  t.after(async () => {
    nginx.kill();
    await ended;
    rmSync(folder, { recursive: true, force: true });
  });
  // nginx writes this file after it has opened its ports.
  await until("nginx listens", () => existsSync(join(folder, "nginx.pid")), {
    hasEnded: () => nginx.exitCode !== null || nginx.signalCode !== null,
  });
}

function serverBlock({ upstreamPort, path, isPlain = false, edit = (block) => block }: Site, port: number): string {
  const block = edit(manualBlock)
    .replace("location / ", `location ${path ?? ""}/ `)
    .replace(":9001;", `:${upstreamPort}${path === undefined ? "" : "/"};`);
  const rest = path === undefined ? "" : "merge_slashes off; location / { return 404; }";
  return `server { listen 127.0.0.1:${port}${isPlain ? "" : " ssl"}; ${rest}\n${block} }`;
}

/** Debian's default configuration, with a cache that is switched on for all sites. */
function configuration(directives: readonly string[]): string {
  const tempPaths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  // When started as root, nginx looks up its compiled-in user, which may not exist on this machine.
  const user = process.getuid?.() === 0 ? `user root ${execFileSync("id", ["-gn"], { encoding: "utf8" }).trim()};` : "";
  return `daemon off; master_process off; pid nginx.pid; ${user}
events { }
http {
  sendfile on; tcp_nopush on; types_hash_max_size 2048; default_type application/octet-stream; gzip on; access_log off;
  proxy_cache_path cache keys_zone=all:1m; proxy_cache all;
  ${tempPaths.join(" ")}
  ${directives.join("\n  ")}
}
`;
}
