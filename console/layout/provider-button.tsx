/** The sign-in page's button for the OpenID provider, with the reason why the last attempt failed. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { DepositoProblem } from "../../client/index.ts";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorDetail, ErrorMessage } from "../components/error-message.tsx";
import { explainError } from "../state/explain-error.ts";
import { ForeignSignIn, providerName, signInFailure, startProviderSignIn } from "../state/provider-sign-in.ts";
import { text } from "../text/text.ts";

/** Renders nothing if the node has no provider. */
export function ProviderButton() {
  const { data: name } = useQuery("provider", providerName);
  const { isBusy, error = signInFailure.value, run } = useAction();
  if (typeof name !== "string") return null;
  const provider = escapeUnprintable(name);
  return (
    <section class="fields provider">
      <Button class="primary" disabled={isBusy} onClick={() => void run(startProviderSignIn)}>
        {text.value.provider.signIn(provider)}
      </Button>
      {error !== undefined && <Failure provider={provider} error={error} />}
    </section>
  );
}

function Failure({ provider, error }: { readonly provider: string; readonly error: unknown }) {
  const strings = text.value.provider;
  if (!(error instanceof DepositoProblem))
    return <ErrorMessage error={error} message={error instanceof ForeignSignIn ? strings.foreign : undefined} />;
  const explanation = explainError(error);
  const isDown = error.slug === "provider-unusable";
  return (
    <div class="problem" role="alert">
      <p>
        <strong>{isDown ? strings.down(provider) : strings.failed(provider)}</strong>
      </p>
      {!isDown && <p>{explanation.message}</p>}
      <ErrorDetail {...explanation} />
    </div>
  );
}
