/** The texts about the server that runs on this machine, in both languages. */

export const englishLocal = {
  several: (places: string) => `several servers run on this machine: ${places}`,
  severalHint: "run deposito login with one of these addresses, or set DEPOSITO_SERVER_DIR to one of the directories",
  foreign: (directory: string) =>
    `the server on ${directory} was not used: it is another user's, or does not listen at its address`,
  foreignHint: (url: string) => `if you trust the address, run deposito login ${url}`,
  using: (directory: string, url: string) => `Using the server on ${directory}, at ${url}.`,
  notRunning: (directory: string) => `no server runs on ${directory}, which DEPOSITO_SERVER_DIR names`,
  notRunningHint: "start the server, or correct or unset the variable",
  excluded: (variable: string) => `DEPOSITO_SERVER_DIR cannot be used while ${variable} is set`,
  excludedHint: "unset one of the two variables",
  notLoggedIn: (url: string) => `not logged in to the server on this machine, at ${url}`,
  notLoggedInHint: "run deposito login, or set DEPOSITO_ROOT_USER and DEPOSITO_ROOT_PASSWORD",
  needsName: "the server on this machine uses TLS, so a login needs the name in its certificate",
  needsNameHint: (port: number) => `run deposito login https://NAME:${port}`,
  runsAt: (url: string) => `a server runs on this machine: to use it, run deposito login ${url}`,
};

export const portugueseLocal: typeof englishLocal = {
  several: (places) => `há vários servidores nesta máquina: ${places}`,
  severalHint: "execute deposito login com um destes endereços, ou defina DEPOSITO_SERVER_DIR com um dos diretórios",
  foreign: (directory) => `o servidor em ${directory} não foi usado: é de outro usuário, ou não escuta em seu endereço`,
  foreignHint: (url) => `se você confia no endereço, execute deposito login ${url}`,
  using: (directory, url) => `Usando o servidor em ${directory}, no endereço ${url}.`,
  notRunning: (directory) => `nenhum servidor está em execução em ${directory}, indicado por DEPOSITO_SERVER_DIR`,
  notRunningHint: "inicie o servidor, ou corrija ou remova a variável",
  excluded: (variable) => `DEPOSITO_SERVER_DIR não pode ser usada enquanto ${variable} estiver definida`,
  excludedHint: "remova uma das duas variáveis",
  notLoggedIn: (url) => `você não fez login no servidor desta máquina, em ${url}`,
  notLoggedInHint: "execute deposito login, ou defina DEPOSITO_ROOT_USER e DEPOSITO_ROOT_PASSWORD",
  needsName: "o servidor desta máquina usa TLS, então o login exige o nome que consta no certificado",
  needsNameHint: (port) => `execute deposito login https://NOME:${port}`,
  runsAt: (url) => `há um servidor nesta máquina: para usá-lo, execute deposito login ${url}`,
};
