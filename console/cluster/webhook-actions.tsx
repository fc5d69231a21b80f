/** The operator's action menu for a webhook, and its dialogs: test, pause, resume and remove. */

import { useState } from "preact/hooks";
import type { OperatorClient, WebhookJson } from "../../client/index.ts";
import { useQuery } from "../components/async-hooks.ts";
import { CloseAction, Confirm, Dialog } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { text } from "../text/text.ts";
import { ActionMenu } from "./action-menu.tsx";

export interface WebhookProps {
  readonly operator: OperatorClient;
  readonly webhook: WebhookJson;
}

type DialogProps = WebhookProps & { readonly onClose: () => void };

const dialogs = { test: TestDialog, pause: PauseDialog, resume: ResumeDialog, remove: RemoveDialog };

export function WebhookActions(props: WebhookProps) {
  const { name, pausedFor } = props.webhook;
  const groups = [["test", pausedFor === null ? "pause" : "resume"], ["remove"]] as const;
  return (
    <ActionMenu name={name} groups={groups} labels={text.value.webhooks.actions} dialogs={dialogs} props={props} />
  );
}

function TestDialog({ operator, webhook: { name }, onClose }: DialogProps) {
  const strings = text.value.webhooks;
  const { data: result, error } = useQuery(name, (signal) => operator.webhooks.test(name, { signal }));
  const isRefused = result !== undefined && (result.status < 200 || result.status > 299);
  return (
    <Dialog title={strings.test(name)} onClose={onClose}>
      <div class="fields">
        {error === undefined && (
          <p role="status" class={isRefused ? "problem" : undefined}>
            {result === undefined && strings.testing}
            {result && (isRefused ? strings.refused(result.status) : strings.accepted(result.status, result.tookMs))}
          </p>
        )}
        <ErrorMessage error={error} />
        <CloseAction onClose={onClose} />
      </div>
    </Dialog>
  );
}

function PauseDialog({ operator, webhook: { name, limit }, onClose }: DialogProps) {
  const strings = text.value.webhooks;
  return (
    <Confirm
      title={strings.pause(name)}
      detail={strings.pauseDetail(limit)}
      action={strings.actions.pause}
      onClose={onClose}
      onConfirm={() => operator.webhooks.pause(name)}
    />
  );
}

function ResumeDialog({ operator, webhook, onClose }: DialogProps) {
  const strings = text.value.webhooks;
  const { name } = webhook;
  return (
    <Confirm
      title={strings.resume(name)}
      detail={strings.resumeDetail}
      action={strings.actions.resume}
      onClose={onClose}
      onConfirm={() => operator.webhooks.resume(name)}
    >
      {webhook.state === "stopped" && (
        <p class="problem">
          {strings.stopped({ webhook: name })} {strings.stoppedAdvice}
        </p>
      )}
      {webhook.isSwitchedOff && <p>{strings.byVariables}</p>}
    </Confirm>
  );
}

/** Unless the box is ticked, the node refuses while events wait. That covers a backlog that the page does not know yet. */
function RemoveDialog({ operator, webhook: { name, backlog, isByConfig }, onClose }: DialogProps) {
  const strings = text.value.webhooks;
  const [isTicked, setTicked] = useState(false);
  return (
    <Confirm
      title={strings.remove(name)}
      detail={strings.removeDetail}
      action={strings.actions.remove}
      isDestructive
      isReady={backlog === 0 || isTicked}
      onClose={onClose}
      onConfirm={() => operator.webhooks.remove(name, { discardBacklog: backlog > 0 && isTicked })}
    >
      {isByConfig && <p>{strings.byVariables}</p>}
      {backlog === 0 ? (
        <p>{strings.noneWaiting}</p>
      ) : (
        <Choice label={strings.discard(backlog)} checked={isTicked} onChange={() => setTicked(!isTicked)} />
      )}
    </Confirm>
  );
}
