import type { ApiLimits } from "../../../../node/api/options.ts";
import { InProcessCluster } from "../../../support/in-process-cluster.ts";
import { S3Client } from "./s3-client.ts";

/** Nodes of a test's or a file's own that can check signatures. */
export function startS3Nodes(nodes = 1): Promise<InProcessCluster> {
  return InProcessCluster.start({ nodes, clusterSecret: "the secret of the cluster" });
}

/** Such nodes, and a client at the S3 door of the first one. */
export async function startS3Server(
  nodes = 1,
  limits: Partial<ApiLimits> = {},
): Promise<{ readonly cluster: InProcessCluster; readonly s3: S3Client }> {
  const cluster = await startS3Nodes(nodes);
  return { cluster, s3: await S3Client.open(cluster, 0, limits) };
}
