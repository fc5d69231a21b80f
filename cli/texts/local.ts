/** The texts about the server that runs on this machine, in both languages. */

export const englishLocal = {
  several: (places: string) => `servers of several clusters run on this machine: ${places}`,
  severalHint: "run deposito login with one of these addresses, or set DEPOSITO_SERVER_DIR to one of the directories",
  foreign: (directory: string) =>
    `the server on ${directory} was not used: it is another user's, or does not listen at its address`,
  foreignHint: (url: string) => `if you trust the address, run deposito login ${url}`,
  notLoggedIn: (url: string) => `not logged in to the server on this machine, at ${url}`,
  notLoggedInHint: "run deposito login, or set DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD",
  needsName: "the server on this machine uses TLS, so a login needs the name in its certificate",
  needsNameHint: (port: number) => `run deposito login https://NAME:${port}`,
  runsAt: (url: string) => `a server runs on this machine: to use it, run deposito login ${url}`,
};

export const portugueseLocal: typeof englishLocal = {
  several: (places) => `há servidores de vários clusters nesta máquina: ${places}`,
  severalHint: "execute deposito login com um destes endereços, ou defina DEPOSITO_SERVER_DIR com um dos diretórios",
  foreign: (directory) => `o servidor em ${directory} não foi usado: é de outro usuário, ou não escuta em seu endereço`,
  foreignHint: (url) => `se você confia no endereço, execute deposito login ${url}`,
  notLoggedIn: (url) => `você não fez login no servidor desta máquina, em ${url}`,
  notLoggedInHint: "execute deposito login, ou defina DEPOSITO_ROOT_USER e DEPOSITO_ROOT_PASSWORD",
  needsName: "o servidor desta máquina usa TLS, então o login exige o nome que consta no certificado",
  needsNameHint: (port) => `execute deposito login https://NOME:${port}`,
  runsAt: (url) => `há um servidor nesta máquina: para usá-lo, execute deposito login ${url}`,
};
