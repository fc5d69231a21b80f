/** Puts real Traefik in front of a port, with its default limits. It calls nothing outside this machine. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { freePorts } from "./free-ports.ts";
import { temporaryFolder } from "./serve.ts";
import { until } from "./until.ts";

/** Resolves with Traefik's port when it forwards requests. It is stopped after the test. */
export async function startTraefik(t: TestContext, apiUrl: string): Promise<number> {
  const [port = 0] = await freePorts(1);
  const routes = join(temporaryFolder(t), "routes.yaml");
  const http = {
    routers: { all: { rule: "PathPrefix(`/`)", service: "node" } },
    services: { node: { loadBalancer: { servers: [{ url: apiUrl }] } } },
  };
  writeFileSync(routes, JSON.stringify({ http }));
  const flags = [
    "--global.checkNewVersion=false",
    "--global.sendAnonymousUsage=false",
    `--entryPoints.web.address=127.0.0.1:${port}`,
    `--providers.file.filename=${routes}`,
    "--providers.file.watch=false",
  ];
  const traefik = spawn("traefik", flags, { stdio: ["ignore", "ignore", "inherit"] });
  const ended = once(traefik, "exit");
  t.after(async () => {
    traefik.kill("SIGKILL");
    await ended;
  });
  await until("Traefik forwards", async () => (await fetch(`http://127.0.0.1:${port}/livez`)).ok, {
    hasEnded: () => traefik.exitCode !== null,
  });
  return port;
}
