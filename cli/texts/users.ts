/** The texts of `deposito user`, in both languages. */

import { englishReasons, portugueseReasons } from "../../client/display/access-answer.ts";
import { englishLeftBehind, portugueseLeftBehind } from "./left-behind.ts";

export const englishUsers = {
  loggedIn: (name: string, endpoints: readonly string[], profile: string) =>
    `You are the user ${name} at ${endpoints.join(", ")} (profile ${profile}).`,
  newPassword: "New password",
  newPasswordOrNone: "Password (empty: generate one)",
  repeatPassword: "Repeat it",
  passwordsDiffer: "the two passwords differ, so nothing was changed",
  passwordsDifferHint: "run the command again",
  noTerminal: "there is no terminal to ask for the password on",
  noTerminalHint: "add --password-file FILE, --password-file - for standard input, or --generate-password",
  generated: (password: string) => `password: ${password}`,
  shownOnce: "The password is shown only this once.",
  signIn: (command: string) => `To sign in, use the console, or run: ${command}`,
  noRights: (name: string) => `${name} has no rights yet. To give some: deposito user set ${name} --write FOLDER`,
  none: "There are no users. To add one: deposito user add NAME --write FOLDER",
  nothingToChange: "no setting to change was given",
  nothingToChangeHint:
    "add a right such as --read FOLDER, or --revoke, --admin, --password, --sign-out, --disable or --enable",
  nothingToRevoke: (name: string, folder: string) =>
    `${name} has no right of their own on ${folder} or inside it, so nothing was changed`,
  listHint: "deposito user ls shows the users and their rights",
  stillAllowed: (name: string, folder: string, actions: string) =>
    `in ${folder}, a right on a parent folder, a policy or --admin still allows ${name} this: ${actions}. See deposito user ls`,
  signedOut: (name: string) =>
    `The sessions, temporary keys and links to single files of ${name} have ended. Their keys and links to folders still work, and they can sign in again: --disable stops all that.`,
  administrator: (groups: readonly string[] | undefined) =>
    groups === undefined ? "administrator" : `administrator (through ${groups.join(", ")})`,
  othersStay:
    "Users and client secrets that they made stay, as do keys with no recorded maker: check deposito user ls and deposito key ls.",
  keysWouldStay: (name: string, keys: string) =>
    `nothing was changed, because these keys that ${name} made would keep their access: ${keys}`,
  keysHint: "add --remove-keys to end these keys, or --keep-keys if programs depend on them",
  keysWillGo: (keys: string) => `These keys that they made, and their service accounts, will be removed too: ${keys}`,
  keysRemoved: (keys: string) => `These keys that they made, and their service accounts, were removed: ${keys}`,
  takenHint: "choose another name, or change that user with deposito user set",
  forbiddenHint: "managing users needs root or an administrator; deposito user password changes your own",
  removal: (name: string) => `This removes the user ${name} with their service accounts and links. The files stay.`,
  personRemoval: (name: string) =>
    `This removes ${name} with their keys and links. The files stay. They can sign in again through the provider: --disable prevents that.`,
  notUser: "you are not logged in as a user, so there is no password to change",
  notUserHint:
    "deposito user set NAME --password changes a user's; DEPOSITO_ROOT_PASSWORD at the server's start changes the root's",
  passwordChanged: (name: string) => `The password of ${name} was changed.`,
  updateVariable: "DEPOSITO_CLIENT_SECRET still has the old password: change it.",
  publishedPassword: "no rights until the password changes",
  policy: (name: string) => `policy ${name}`,
  can: {
    answers: { allowed: "allowed", refused: "refused", depends: "depends" },
    reasons: englishReasons,
    listHint: "deposito user ls shows the users. For a key, give its id, not its label: deposito key ls shows both",
    forbiddenHint: "ask about your own name, or log in with an administrator's key",
  },
  group: (name: string) => `group ${name}`,
  leftBehind: englishLeftBehind,
};

export const portugueseUsers: typeof englishUsers = {
  loggedIn: (name, endpoints, profile) => `Você é o usuário ${name} em ${endpoints.join(", ")} (perfil ${profile}).`,
  newPassword: "Nova senha",
  newPasswordOrNone: "Senha (vazio: gerar uma)",
  repeatPassword: "Repita a senha",
  passwordsDiffer: "as duas senhas são diferentes, então nada foi alterado",
  passwordsDifferHint: "execute o comando novamente",
  noTerminal: "não há terminal para pedir a senha",
  noTerminalHint: "acrescente --password-file ARQUIVO, --password-file - para a entrada padrão, ou --generate-password",
  generated: (password) => `senha: ${password}`,
  shownOnce: "A senha é mostrada só desta vez.",
  signIn: (command) => `Para entrar, use o console, ou execute: ${command}`,
  noRights: (name) => `${name} ainda não tem direitos. Para concedê-los: deposito user set ${name} --write PASTA`,
  none: "Não há usuários. Para adicionar um: deposito user add NOME --write PASTA",
  nothingToChange: "nenhuma alteração foi indicada",
  nothingToChangeHint:
    "acrescente um direito como --read PASTA, ou --revoke, --admin, --password, --sign-out, --disable ou --enable",
  nothingToRevoke: (name, folder) =>
    `${name} não tem direito próprio em ${folder} nem dentro dela, então nada foi alterado`,
  listHint: "deposito user ls mostra os usuários e seus direitos",
  stillAllowed: (name, folder, actions) =>
    `em ${folder}, um direito em uma pasta acima, uma política ou --admin ainda permite a ${name}: ${actions}. Veja deposito user ls`,
  signedOut: (name) =>
    `As sessões, as chaves temporárias e os links para arquivos avulsos de ${name} foram encerrados. Suas chaves e seus links para pastas continuam valendo, e a pessoa pode entrar de novo: --disable impede tudo isso.`,
  administrator: (groups) =>
    groups === undefined ? "administrador" : `administrador (por meio de ${groups.join(", ")})`,
  othersStay:
    "Os usuários e segredos de cliente que a pessoa criou ficam, assim como as chaves sem criador registrado: confira deposito user ls e deposito key ls.",
  keysWouldStay: (name, keys) => `nada foi alterado, porque estas chaves que ${name} criou manteriam o acesso: ${keys}`,
  keysHint: "acrescente --remove-keys para encerrar estas chaves, ou --keep-keys se algum programa depende delas",
  keysWillGo: (keys) => `Estas chaves que a pessoa criou, e suas contas de serviço, também serão removidas: ${keys}`,
  keysRemoved: (keys) => `Estas chaves que a pessoa criou, e suas contas de serviço, foram removidas: ${keys}`,
  takenHint: "escolha outro nome, ou altere esse usuário com deposito user set",
  forbiddenHint: "gerenciar usuários exige o root ou um administrador; deposito user password altera a sua senha",
  removal: (name) => `Isto remove o usuário ${name} com suas contas de serviço e seus links. Os arquivos ficam.`,
  personRemoval: (name) =>
    `Isto remove ${name} com suas chaves e seus links. Os arquivos ficam. A pessoa pode entrar de novo pelo provedor: --disable impede isso.`,
  notUser: "você não fez login como usuário, então não há senha a alterar",
  notUserHint:
    "deposito user set NOME --password altera a de um usuário; DEPOSITO_ROOT_PASSWORD ao iniciar o servidor altera a do root",
  passwordChanged: (name) => `A senha de ${name} foi alterada.`,
  updateVariable: "DEPOSITO_CLIENT_SECRET ainda contém a senha antiga: altere-a.",
  publishedPassword: "sem direitos até a troca da senha",
  policy: (name) => `política ${name}`,
  can: {
    answers: { allowed: "permitido", refused: "recusado", depends: "depende" },
    reasons: portugueseReasons,
    listHint:
      "deposito user ls mostra os usuários. Para uma chave, informe o id, não o rótulo: deposito key ls mostra ambos",
    forbiddenHint: "pergunte sobre o seu próprio nome, ou faça login com uma chave de administrador",
  },
  group: (name) => `grupo ${name}`,
  leftBehind: portugueseLeftBehind,
};
