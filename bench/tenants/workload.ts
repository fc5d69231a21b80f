/** What the tenants own, and their requests. File `n` belongs to tenant `n % tenants`. */

import { Connection } from "../load/connection.ts";
import { partOf, type S3Access, send, signedGet } from "../systems/s3.ts";
import { adminPath, type Server } from "./servers.ts";

export interface Shape {
  readonly tenants: number;
  /** The total, which is the same for each number of tenants. */
  readonly files: number;
  readonly hasBucketPolicies: boolean;
  readonly hasGroupsAndKeys: boolean;
}

const concurrency = 8;
const content = partOf(Buffer.alloc(1024, "x"));
const versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

export async function addTenants(server: Server, shape: Shape): Promise<void> {
  const put = (url: string, body = "") => send(server.root, 0, "PUT", url, partOf(Buffer.from(body)));
  await forEachIndex(shape.tenants, async (tenant) => {
    const user = userOf(server, tenant);
    const name = user.clientId;
    const policy = (statement: object) => {
      const resources = [`arn:aws:s3:::${name}`, `arn:aws:s3:::${name}/*`];
      return JSON.stringify({
        Version: "2012-10-17",
        Statement: [{ ...statement, Action: "s3:*", Resource: resources }],
      });
    };
    await put(`/${name}`);
    await put(`/${name}?versioning=`, versioning);
    await put(`${adminPath}/add-canned-policy?name=${name}`, policy({ Effect: "Allow" }));
    await server.addUser(user);
    await put(`${adminPath}/set-user-or-group-policy?isGroup=false&policyName=${name}&userOrGroup=${name}`);
    if (shape.hasBucketPolicies) {
      const fromOutside = { NotIpAddress: { "aws:SourceIp": "127.0.0.0/8" } };
      await put(`/${name}?policy=`, policy({ Effect: "Deny", Principal: "*", Condition: fromOutside }));
    }
    if (shape.hasGroupsAndKeys) {
      await put(`${adminPath}/update-group-members`, JSON.stringify({ group: `${name}-group`, members: [name] }));
      await server.addKey(user);
    }
  });
}

export async function putFiles(server: Server, { tenants, files }: Shape): Promise<void> {
  await forEachIndex(files, async (file) => {
    const user = userOf(server, file % tenants);
    await send(user, 0, "PUT", `/${user.clientId}/${file}`, content);
  });
}

/** Reads each file once, with the key of its tenant. */
export async function getFiles(server: Server, { tenants, files }: Shape): Promise<void> {
  const url = server.root.s3[0] ?? "";
  const connections = await Promise.all(Array.from({ length: concurrency }, () => Connection.open(url)));
  await forEachIndex(files, async (file, worker) => {
    const user = userOf(server, file % tenants);
    const status = await connections[worker]?.exchange(signedGet(user, `/${user.clientId}/${file}`));
    if (status !== 200) throw new Error(`GET /${user.clientId}/${file}: status ${status}`);
  });
  for (const connection of connections) connection.close();
}

/** A tenant's user, bucket and policy have the same name. */
function userOf({ root }: Server, tenant: number): S3Access {
  const number = `${tenant}`.padStart(6, "0");
  return { s3: root.s3, clientId: `tenant-${number}`, secret: `${number}-${root.secret.slice(0, 24)}` };
}

async function forEachIndex(count: number, task: (index: number, worker: number) => Promise<void>): Promise<void> {
  let next = 0;
  const work = async (worker: number): Promise<void> => {
    while (next < count) await task(next++, worker);
  };
  await Promise.all(Array.from({ length: concurrency }, (_, worker) => work(worker)));
}
