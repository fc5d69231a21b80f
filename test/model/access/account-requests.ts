/** Translates each step that changes users, groups, policies or keys into a request. */
import { rightsToSend } from "../../../client/base/rights.ts";
import { text } from "../listings.ts";
import { http, s3 } from "../requests.ts";
import type { Credentials, Request } from "../server.ts";
import type { AccountStep, Accounts } from "./accounts.ts";
import { admin, encrypted, policyDocument } from "./admin-operations.ts";
import { sts } from "./s3-operations.ts";

/** The owner takes all other steps. */
export const stepsOfUsers: readonly string[] = [
  "changePassword",
  "signIn",
  "signOut",
  "endLinks",
  "assumeRole",
  "addAccountOfOther",
];

/** Reads the response to `assumeRole`. */
export function temporaryKeyIn(xml: string): Credentials {
  const field = (name: string) => String(text(xml, name));
  return { clientId: field("AccessKeyId"), secret: field("SecretAccessKey"), token: field("SessionToken") };
}

/** `secret` is the new one, if the step sets one. */
export async function accountRequest(
  step: AccountStep,
  secret: string,
  accounts: Accounts,
  owner: Credentials,
): Promise<Request> {
  const edit = (json: object) => http("PATCH", `users/${"user" in step ? step.user : ""}`, json);
  switch (step.account) {
    case "addUser":
      return http("POST", "users", { name: step.user, password: secret, rights: rightsToSend(step.rights) });
    case "setRights":
      return edit({ rights: rightsToSend(step.rights) });
    case "setPassword":
      return edit({ password: secret });
    case "setAdmin":
      return edit({ admin: step.admin, removeKeys: false });
    case "addAccountOfOther": {
      const account = { targetUser: step.other, accessKey: `${step.other}-bot`, secretKey: secret };
      return await encrypted("PUT", "add-service-account", account, accounts.credentials(step.user));
    }
    case "removeLastingKeys":
      return edit({ removeKeys: true });
    case "disable":
    case "enable":
      return edit({ disabled: step.account === "disable", removeKeys: false });
    case "removeUser":
      return { ...http("DELETE", `users/${step.user}`), headers: { "deposito-consent": "*" } };
    case "changePassword":
      return http("PUT", "password", { current: accounts.credentials(step.user).secret, password: secret });
    case "signIn":
      return http("POST", "sessions");
    case "signOut":
      return http("DELETE", "sessions");
    case "endLinks":
      return http("DELETE", "links");
    case "assumeRole":
      return sts("AssumeRole", {
        DurationSeconds: "600000",
        ...(step.rights && { Policy: JSON.stringify(policyDocument(step.rights)) }),
      });
    case "addKey":
      return http("POST", "keys", { keyId: "key", secret, can: step.can, folders: step.folders });
    case "removeKey":
      return http("DELETE", "keys/key");
    case "setPolicy":
      return admin("PUT", `add-canned-policy?name=${step.policy}`, policyDocument(step.rights));
    case "removePolicy":
      return admin("DELETE", `remove-canned-policy?name=${step.policy}`);
    case "attach": {
      const policies = [...new Set([...accounts.policiesOf(step.user), step.policy])];
      return admin(
        "PUT",
        `set-user-or-group-policy?isGroup=false&userOrGroup=${step.user}&policyName=${policies.join("%2C")}`,
      );
    }
    case "detach":
      return edit({ policies: accounts.policiesOf(step.user).filter((each) => each !== step.policy) });
    case "join":
      return admin("PUT", "update-group-members", { group: "team", members: [step.user] });
    case "leave":
      return http("PATCH", "groups/team", { removeMembers: [step.user] });
    case "setGroupPolicy":
      return admin("PUT", `set-user-or-group-policy?isGroup=true&userOrGroup=team&policyName=${step.policy}`);
    case "disableGroup":
    case "enableGroup":
      return http("PATCH", "groups/team", { disabled: step.account === "disableGroup" });
    case "removeGroup":
      return http("DELETE", "groups/team");
    case "setBucketPolicy": {
      const path = `${step.bucket ?? "apricots"}?policy`;
      const document = policyDocument(step.rights, accounts.credentials(step.user).clientId);
      return step.rights.length === 0 ? s3("DELETE", path) : s3("PUT", path, {}, JSON.stringify(document));
    }
    case "addServiceAccount": {
      const policy = step.rights && policyDocument(step.rights);
      const account = { targetUser: step.user, accessKey: `${step.user}-bot`, secretKey: secret, policy };
      return await encrypted("PUT", "add-service-account", account, owner);
    }
    case "editServiceAccount": {
      const change = {
        newDescription: "edited",
        newPolicy: step.rights && policyDocument(step.rights),
        newSecretKey: step.rotates && secret,
        ...(step.isDisabled !== undefined && { newStatus: step.isDisabled ? "off" : "on" }),
      };
      return await encrypted("POST", `update-service-account?accessKey=${step.user}-bot`, change, owner);
    }
    case "revokeTokens":
      return admin("POST", `revoke-tokens/builtin?fullRevoke=true&user=${step.user}`);
    case "removeServiceAccount":
      return admin("DELETE", `delete-service-account?accessKey=${step.user}-bot`);
  }
}
