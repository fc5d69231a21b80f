// Helpers that the bucket requests and the object requests share.
import { type Account, content, objectKey } from "../support/account.ts";
import { type Xml, xml } from "../support/bodies.ts";
import { Fields, optional } from "../support/fields.ts";
import type { Scenario } from "../support/scenario.ts";
import type { Credentials, RequestSpec } from "../support/write-request.ts";
import { allUsersGroup } from "./headers.ts";

export type Rest = Omit<RequestSpec, "route">;
type Described = Rest | ((fields: Fields, credentials: Credentials) => Rest);
export type Prepare = (account: Account) => Described | Promise<Described>;

/** `operation` is a method, a path and an optional subresource: `PUT /{bucket}?cors`. */
export function s3Request(account: Account, operation: string, { params, query, ...rest }: Rest = {}): RequestSpec {
  const [route = "", subresource] = operation.split("?");
  return {
    ...rest,
    route: `s3 ${route}`,
    params: { bucket: account.bucket, key: objectKey, ...params },
    query: { ...(subresource !== undefined && { [subresource]: "" }), ...query },
  };
}

export function operation(operation: string, prepare: Prepare = () => ({}), more: Partial<Scenario> = {}): Scenario {
  return {
    ...more,
    name: more.name === undefined ? `s3 ${operation}` : `s3 ${operation} (${more.name})`,
    async prepare(account) {
      const rest = await prepare(account);
      return (fields, credentials) =>
        s3Request(account, operation, typeof rest === "function" ? rest(fields, credentials) : rest);
    },
  };
}

export function withXml(document: Xml, rest: Rest = {}): (fields: Fields) => Rest {
  return (fields) => ({ ...rest, body: xml(fields, document) });
}

export async function put(account: Account, operation: string, document: Xml): Promise<void> {
  await account.setUp(s3Request(account, `PUT ${operation}`, withXml(document)(new Fields())));
}

export function enableVersions(account: Account): Promise<void> {
  return put(account, "/{bucket}?versioning", { VersioningConfiguration: { Status: "Enabled" } });
}

export async function enableLocks(account: Account): Promise<void> {
  await enableVersions(account);
  await put(account, "/{bucket}?object-lock", { ObjectLockConfiguration: { ObjectLockEnabled: "Enabled" } });
}

/** Returns the id of a new version of the account's object. */
export function putVersion(account: Account): Promise<string> {
  return account.setUpFor("x-amz-version-id", s3Request(account, "PUT /{bucket}/{key}", { body: content }));
}

export async function createUpload(account: Account, rest: Rest = {}): Promise<string> {
  const { body } = await account.setUp(s3Request(account, "POST /{bucket}/{key}?uploads", rest));
  return /<UploadId>(.*)<\/UploadId>/.exec(body)?.[1] ?? "";
}

export const tagging = { Tagging: { TagSet: { Tag: { Key: "uniq", Value: "a value" } } } };

export function acl({ clientId }: Account): Xml {
  const Grantee = {
    URI: allUsersGroup,
    ID: optional(clientId),
    DisplayName: optional("a name"),
    EmailAddress: optional("a@app.test"),
  };
  const grantee = 'Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="Group"';
  return {
    AccessControlPolicy: {
      Owner: { ID: clientId, DisplayName: optional("a name") },
      AccessControlList: { Grant: { [grantee]: Grantee, Permission: "READ" } },
    },
  };
}
