import type { Account, KeyKind } from "./account.ts";
import type { Fields } from "./fields.ts";
import type { Credentials, RequestSpec } from "./write-request.ts";

export type Describe = (fields: Fields, credentials: Credentials) => RequestSpec;

/** One valid request, and the state that it needs. */
export interface Scenario {
  readonly name: string;
  /** The kind of key with which it succeeds; `owner` if left out. */
  readonly key?: KeyKind;
  /** Where the valid request is refused all the same: what the refusal has in its body. */
  readonly refusal?: string;
  readonly prepare: (account: Account) => Describe | Promise<Describe>;
}
