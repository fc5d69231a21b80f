/** Signs the model's person in through both APIs. The provider believes every token, because other tests verify them. */
import type { Identity, IdentityProvider } from "../../../node/api/identity/identity-provider.ts";
import { text } from "../listings.ts";
import { http } from "../requests.ts";
import type { Credentials, Nodes, Response } from "../server.ts";
import { temporaryKeyIn } from "./account-requests.ts";
import { person, type Token } from "./accounts.ts";
import { sts } from "./s3-operations.ts";

const issuer = "https://id.example";
const verify = async (token: string) => JSON.parse(token) as Identity;

export const provider = {
  settings: { configUrl: `${issuer}/.well-known/openid-configuration`, clientId: "store" },
  verify,
  beginLogin: async () => ({ url: issuer, checks: { verifier: "verifier", state: "state", nonce: "nonce" } }),
  finishLogin: (url: string | URL) => verify(String(new URL(url).searchParams.get("code"))),
} satisfies Partial<IdentityProvider> as unknown as IdentityProvider;

export interface SignedOn {
  readonly response: Response;
  /** The person's generated id. Like `credentials`, it means nothing after a refusal. */
  readonly id: string;
  readonly credentials: Credentials;
}

/** As at Keycloak, the console and a program get tokens with different audiences. */
function encode({ policies, groups, issuedMs }: Token, aud: string): string {
  const claims = { aud, groups, iat: issuedMs / 1000 };
  return JSON.stringify({ issuer, subject: person, claims, policyNames: policies } satisfies Identity);
}

export async function openSession(nodes: Nodes, token: Token): Promise<SignedOn> {
  const started = await nodes.sendAs(http("POST", "sign-in/start", { baseUrl: "http://127.0.0.1" }), undefined);
  const [cookie = ""] = String(started.headers["set-cookie"]).split(";");
  const finish = http("POST", "sign-in/finish", { query: `code=${encodeURIComponent(encode(token, "store"))}` });
  const response = await nodes.sendAs({ ...finish, headers: { ...finish.headers, cookie } }, undefined);
  const { id, token: secret } = JSON.parse(response.text) as { id: string; token: string };
  return { response, id, credentials: { clientId: id, secret } };
}

export async function exchangeToken(nodes: Nodes, token: Token): Promise<SignedOn> {
  const parameters = { WebIdentityToken: encode(token, "account"), DurationSeconds: "600000" };
  const response = await nodes.sendAs(sts("AssumeRoleWithWebIdentity", parameters), undefined);
  return { response, id: String(text(response.text, "AssumedRoleId")), credentials: temporaryKeyIn(response.text) };
}
