/** A webhook, and the commands that change it. */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import type { OrNull } from "../codec/optional-fields.ts";

export interface Webhook extends WebhookOptions {
  /** The log entry that added it. */
  readonly id: LogIndex;
  /** As in `arn:minio:sqs:REGION:NAME:webhook`. It is case-sensitive. */
  readonly name: string;
  readonly url: string;
  /** The client whose buckets may subscribe. */
  readonly clientId: ClientId;
  /** Up to this many events, none is lost for lack of room. See `backlogCapacity`. */
  readonly limit: number;
}

export interface WebhookOptions {
  readonly sealedToken?: Uint8Array | undefined;
  /** The servers' variables define it. */
  readonly isByConfig?: true | undefined;
  /** A paused webhook collects events, but is sent none. */
  readonly pausedFor?: "operator" | "restored" | "copied" | undefined;
  /** Its variables have paused it. Apart from `pausedFor`, so that switching it on ends no other pause. */
  readonly isSwitchedOff?: true | undefined;
}

export type WebhookCommand =
  /** Adds or changes a webhook. An omitted field is kept, and null removes it. A new one needs `url` and `clientId`. */
  | ({
      readonly type: "set-webhook";
      readonly name: string;
      readonly url?: string | undefined;
      readonly clientId?: ClientId | undefined;
      readonly limit?: number | undefined;
      /** Refuses the command unless this is the present token, so that resealing undoes no newer change. */
      readonly replacesToken?: Uint8Array | undefined;
    } & OrNull<WebhookOptions>)
  /** Refused if events are waiting, unless it discards them. The leader then deletes their rows with `note-delivered`. */
  | { readonly type: "remove-webhook"; readonly name: string; readonly discardsBacklog?: true | undefined }
  /** Deletes these events from the outbox. Those that are gone already are ignored. */
  | {
      readonly type: "note-delivered";
      readonly webhookId: LogIndex;
      readonly delivered: readonly number[];
      readonly givenUp: readonly number[];
    };
