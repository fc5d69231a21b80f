/** Starts in-process clusters for the S3 tests. */

import type { ApiLimits } from "../../../../node/api/options.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { S3Client } from "./s3-client.ts";

/** Starts nodes for one test or file, with the cluster secret that they need to verify signatures. */
export function startS3Nodes(nodes = 1): Promise<InProcessCluster> {
  return InProcessCluster.start({ nodes, clusterSecret: "the secret of the cluster" });
}

/** Starts such nodes and opens an S3 client on the first one. */
export async function startS3Server(
  nodes = 1,
  limits: Partial<ApiLimits> = {},
): Promise<{ readonly cluster: InProcessCluster; readonly s3: S3Client }> {
  const cluster = await startS3Nodes(nodes);
  return { cluster, s3: await S3Client.open(cluster, 0, limits) };
}
