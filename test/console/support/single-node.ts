import type { TestContext } from "node:test";
import type { Browser } from "playwright-core";
import type { Credentials } from "../../../cli/local/cluster-api.ts";
import { DepositoClient } from "../../../client/index.ts";
import { startCluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { openBrowser } from "./visitor.ts";

/** A browser, and one real node with a client; all end with the test. */
export interface LoneNode {
  readonly browser: Browser;
  readonly api: string;
  /** Undefined unless it speaks S3. */
  readonly s3Port: number | undefined;
  readonly credentials: Credentials;
  readonly client: DepositoClient;
}

export async function startLoneNode(
  t: TestContext,
  { label, speaksS3 = false }: { readonly label?: string; readonly speaksS3?: boolean } = {},
): Promise<LoneNode> {
  const browser = await openBrowser(t); // the first to end, so that no page asks a node that is gone
  const [s3Port] = speaksS3 ? await freePorts(1) : [];
  const doors = s3Port === undefined ? {} : { s3: { host: "127.0.0.1", port: s3Port } };
  const cluster = await startCluster(t, { nodes: 1, shape: (nodes) => nodes.map((node) => ({ ...node, ...doors })) });
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api], label });
  return { browser, api, s3Port, credentials, client: new DepositoClient({ endpoints: [api], ...credentials }) };
}
