/** A bucket's event subscriptions in the settings panel, and the form for one subscription. */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { SubscriptionJson } from "../../client/index.ts";
import { Choice, Field, Select } from "../components/form-fields.tsx";
import { may } from "../state/access/own-key.ts";
import { clusterLink } from "../state/route.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { type ItemFormProps, ListRow } from "./list-row.tsx";
import { ReviewedForm } from "./reviewed-form.tsx";
import type { BucketRowProps } from "./setting-row.tsx";

const created = "s3:ObjectCreated:*";
const removed = "s3:ObjectRemoved:*";

export function SubscriptionsRow({ bucket, ...disclosure }: BucketRowProps) {
  if (bucket?.events === undefined) return null;
  const { subscriptions, revision, webhooks } = bucket.events;
  const strings = text.value.rules.config.events;
  return (
    <ListRow
      {...disclosure}
      strings={strings}
      items={subscriptions}
      revision={revision}
      canChange={may("configure", `${bucket.name}/`)}
      obstacle={webhooks.length === 0 ? <a href={clusterLink}>{strings.noWebhooks}</a> : undefined}
      describe={describeSubscription}
    >
      {(form) => <SubscriptionForm {...form} bucket={bucket.name} webhooks={webhooks} />}
    </ListRow>
  );
}

function eventName(event: string): string {
  const strings = text.value.rules.config.events;
  return event === created ? strings.created : event === removed ? strings.removed : event;
}

function describeSubscription({ webhook, events, prefix, suffix }: SubscriptionJson): string {
  const { scope, events: strings } = text.value.rules.config;
  const filters = [prefix && scope.prefix(prefix), suffix && scope.suffix(suffix)].filter(Boolean).join(", ");
  return escapeUnprintable(`${scope.files(filters)}: ${strings.tell(webhook, events.map(eventName).join(", "))}`);
}

interface FormProps extends ItemFormProps<SubscriptionJson> {
  readonly bucket: string;
  readonly webhooks: readonly string[];
}

function SubscriptionForm({ bucket, webhooks, item, isRemoval, listWith, onClose }: FormProps) {
  const initial = item ?? { webhook: webhooks[0] ?? "", events: [created] };
  const [draft, setDraft] = useState(initial);
  const { events: strings, removes } = text.value.rules.config;
  const { events } = draft;
  const toggle = (event: string) =>
    setDraft({
      ...draft,
      events: events.includes(event) ? events.filter((each) => each !== event) : [...events, event],
    });
  const hasWildcard = [draft.prefix, draft.suffix].some((filter) => filter?.includes("*"));
  return (
    <ReviewedForm
      edit={isRemoval ? listWith() : events.length === 0 ? undefined : listWith(draft)}
      problem={strings.noEvents}
      review={() => (hasWildcard && !isRemoval ? [{ line: strings.noWildcards, tone: "caution" }] : [])}
      onApply={({ items, revision }) =>
        client.peek()?.bucketConfig.setSubscriptions(bucket, { subscriptions: items, revision })
      }
      onClose={onClose}
    >
      {isRemoval ? (
        <p>{removes(describeSubscription(initial))}</p>
      ) : (
        <>
          <p class="dim">{strings.help}</p>
          <Select
            label={strings.webhook}
            options={[...new Set([...webhooks, initial.webhook])].map((name) => [name, name])}
            value={draft.webhook}
            onChange={({ currentTarget }) => setDraft({ ...draft, webhook: currentTarget.value })}
          />
          <fieldset>
            <legend>{strings.when}</legend>
            {/* An S3 program may have subscribed to narrower events. */}
            {[...new Set([created, removed, ...initial.events])].map((event) => (
              <Choice
                key={event}
                label={eventName(event)}
                checked={events.includes(event)}
                onChange={() => toggle(event)}
              />
            ))}
          </fieldset>
          <div class="field-pairs">
            {(["prefix", "suffix"] as const).map((filter) => (
              <Field
                key={filter}
                label={strings[filter]}
                autoCapitalize="off"
                value={draft[filter] ?? ""}
                onInput={({ currentTarget }) => setDraft({ ...draft, [filter]: currentTarget.value || undefined })}
              />
            ))}
          </div>
        </>
      )}
    </ReviewedForm>
  );
}
