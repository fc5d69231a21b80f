/** Puts real nginx in front of a node's ports, configured with the `location` block of the manual. */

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
  writeFileSync(join(folder, "nginx.conf"), configuration([tls, ...servers]));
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
  const urlOf = ({ isPlain = false, path = "" }: Site, at: number) =>
    `${isPlain ? "http://127.0.0.1" : "https://files.test"}:${ports[at]}${path}`;
  return { urls: sites.map(urlOf) };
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
