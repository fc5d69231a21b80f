/** Test fixture for the console's browser tests: a browser, one real node and a registered client. */

import type { TestContext } from "node:test";
import type { Browser } from "playwright-core";
import type { Credentials } from "../../../cli/local/cluster-api.ts";
import { DepositoClient, OperatorClient } from "../../../client/index.ts";
import { startCluster } from "../../support/cluster.ts";
import { freePorts } from "../../support/free-ports.ts";
import { openBrowser } from "./console-user.ts";

/** The browser and the node are stopped when the test ends. */
export interface SingleNode {
  readonly browser: Browser;
  readonly api: string;
  /** Undefined unless the node serves S3. */
  readonly s3Port: number | undefined;
  readonly credentials: Credentials;
  readonly client: DepositoClient;
  readonly operator: OperatorClient;
}

export async function startSingleNode(
  t: TestContext,
  {
    label,
    withS3 = false,
    encryption = false,
  }: { readonly label?: string; readonly withS3?: boolean; readonly encryption?: boolean } = {},
): Promise<SingleNode> {
  const browser = await openBrowser(t); // opened first so that it closes before the nodes stop
  const [s3Port] = withS3 ? await freePorts(1) : [];
  const listeners = s3Port === undefined ? {} : { s3: { host: "127.0.0.1", port: s3Port } };
  const cluster = await startCluster(t, {
    nodes: 1,
    encryption,
    mapNodes: (nodes) => nodes.map((node) => ({ ...node, ...listeners })),
  });
  const { api } = cluster.node("n1");
  const credentials = await DepositoClient.register({ endpoints: [api], label });
  const operator = new OperatorClient({ endpoints: [api], adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN });
  return {
    browser,
    api,
    s3Port,
    credentials,
    operator,
    client: new DepositoClient({ endpoints: [api], ...credentials }),
  };
}
