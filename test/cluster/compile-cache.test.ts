import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { localNodes, newSecrets } from "../../cli/local/cluster-file.ts";
import { freePorts } from "../support/free-ports.ts";
import { serve, temporaryFolder, writeConfig } from "../support/serve.ts";
import { until } from "../support/until.ts";

test("Startup: a node writes its compile cache while it is running, because it may be killed later", async (t) => {
  const folder = temporaryFolder(t);
  const [api = 0, peer = 0] = await freePorts(2);
  const nodes = localNodes({ count: 1, apiPort: () => api, peerPort: () => peer, dataDir: (id) => join(folder, id) });
  const cache = join(folder, "cache");
  const configFile = writeConfig(folder, nodes, newSecrets());
  // Tests use their own compile cache directory, which may already be populated.
  const environment = { XDG_CACHE_HOME: cache, NODE_COMPILE_CACHE: "" };
  const node = serve(t, { id: "n1", configFile, environment });
  const isCached = () =>
    existsSync(cache) && readdirSync(cache, { recursive: true, withFileTypes: true }).some((each) => each.isFile());
  await until("a compile cache is written", isCached, { hasEnded: () => !node.isRunning, details: () => node.stderr });
});
