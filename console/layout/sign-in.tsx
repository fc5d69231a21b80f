/**
 * The sign-in page, and its forms: sign in with a user and password, sign in with the admin token, and register a new
 * client. The session menu and the Files page reuse the forms.
 */

import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { DepositoClient, DepositoProblem, type RegisteredClient } from "../../client/index.ts";
import { useAction } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { CopyButton } from "../components/copy-button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Field, fieldValue } from "../components/form-fields.tsx";
import {
  endpoints,
  hasExpired,
  isSignOutUnconfirmed,
  isUnauthenticated,
  session,
  signInClient,
  signInOperator,
} from "../state/session.ts";
import { text } from "../text/text.ts";
import { Logo } from "./logo.tsx";
import { Preferences } from "./preference-menus.tsx";
import { ProviderButton } from "./provider-button.tsx";

export function SignIn() {
  const [registered, setRegistered] = useState<RegisteredClient>();
  const { signIn: strings, session, appTitle } = text.value;
  return (
    <main class="sign-in">
      <div class="sign-in-head">
        <p class="brand">
          <Logo />
          <span>{appTitle}</span>
        </p>
        <h1>{strings.title}</h1>
        {hasExpired.value && (
          <p class="problem" role="alert">
            {session.expired}
          </p>
        )}
        {isSignOutUnconfirmed.value && (
          <p class="problem" role="alert">
            {session.signOutUnconfirmed}
          </p>
        )}
      </div>
      {registered !== undefined ? (
        <NewClient client={registered} />
      ) : (
        <div class="sign-in-options">
          <ProviderButton />
          <ClientForm />
          <div>
            <details>
              <summary>{strings.withToken}</summary>
              <p class="dim">{strings.operatorHelp}</p>
              <OperatorForm />
            </details>
            <RegisterForm onRegistered={setRegistered} />
          </div>
        </div>
      )}
      <footer>
        <p class="dim">{strings.storage}</p>
        <Preferences />
      </footer>
    </main>
  );
}

/** Registers a new client. If registration is closed, only a signed-in operator can do so. */
export function RegisterForm({ onRegistered }: { readonly onRegistered: (client: RegisteredClient) => void }) {
  // Allow one request at a time: a second client would replace the first, whose secret the user may have saved.
  const { isBusy, error, submit } = useAction();
  const strings = text.value.signIn;
  const register = async (form: HTMLFormElement) => {
    const label = fieldValue(form, "label");
    const { adminToken } = session.value;
    const options = { endpoints: endpoints.value, adminToken, label: label === "" ? undefined : label };
    onRegistered(await DepositoClient.register(options));
  };
  const isClosed = error instanceof DepositoProblem && (error.status === 401 || error.status === 403);
  return (
    <details class="register">
      <summary>{strings.registerHelp}</summary>
      <form class="fields" onSubmit={submit(register)}>
        <Field label={strings.label} name="label" maxLength={200} aria-describedby="label-help" />
        <p id="label-help" class="dim">
          {strings.labelHelp}
        </p>
        <ErrorMessage error={error} message={isClosed ? strings.closedRegistration : undefined} />
        <Button type="submit" disabled={isBusy}>
          {strings.register}
        </Button>
      </form>
    </details>
  );
}

/** Shows the new client's id and secret until the user confirms that they are saved. */
export function NewClient({ client }: { readonly client: RegisteredClient }) {
  const { error, run } = useAction();
  const strings = text.value.signIn;
  const { clientId, secret } = client;
  return (
    <section class="new-client">
      <h2>{strings.registered}</h2>
      <p>{strings.registeredHelp}</p>
      <dl>
        <dt>{strings.clientId}</dt>
        <dd>
          <code>{clientId}</code> <CopyButton value={clientId} label={strings.clientId} />
        </dd>
        <dt>{strings.secret}</dt>
        <dd>
          <code>{secret}</code> <CopyButton value={secret} label={strings.secret} />
        </dd>
      </dl>
      <ErrorMessage error={error} />
      <Button class="primary" onClick={() => void run(() => signInClient({ clientId, secret }))}>
        {strings.secretSaved}
      </Button>
    </section>
  );
}

interface SignInFormProps {
  /** The message for wrong credentials. */
  readonly invalidMessage: string;
  readonly signIn: (form: HTMLFormElement) => Promise<void>;
  readonly children: ComponentChildren;
}

function SignInForm({ invalidMessage, signIn, children }: SignInFormProps) {
  const { isBusy, error, submit } = useAction();
  return (
    <form class="fields" onSubmit={submit(signIn)}>
      {children}
      <ErrorMessage error={error} message={isUnauthenticated(error) ? invalidMessage : undefined} />
      <Button type="submit" class="primary" disabled={isBusy}>
        {text.value.signIn.submit}
      </Button>
    </form>
  );
}

/** Takes the root user, a user, a client or an access key. Its labels are the words that `deposito server` prints. */
export function ClientForm() {
  const strings = text.value.signIn;
  const helpId = useId();
  const signIn = (form: HTMLFormElement) =>
    signInClient({ clientId: fieldValue(form, "id"), secret: fieldValue(form, "secret") });
  return (
    <SignInForm invalidMessage={strings.wrongPassword} signIn={signIn}>
      <Field
        label={strings.user}
        name="id"
        required
        autocomplete="username"
        spellcheck={false}
        autocapitalize="none"
        aria-describedby={helpId}
      />
      <p id={helpId} class="dim field-help">
        {strings.userHelp}
      </p>
      <Field label={strings.password} name="secret" type="password" required autocomplete="current-password" />
    </SignInForm>
  );
}

export function OperatorForm() {
  const strings = text.value.signIn;
  return (
    <SignInForm invalidMessage={strings.wrongToken} signIn={(form) => signInOperator(fieldValue(form, "token"))}>
      {/* Password managers need a user name to store the token. */}
      <input type="text" autocomplete="username" value="operator" readOnly hidden />
      <Field
        label={strings.adminToken}
        name="token"
        class="mono"
        type="password"
        required
        autocomplete="current-password"
      />
    </SignInForm>
  );
}
