/** The texts of `deposito key`, in both languages. */

export const englishKeys = {
  isAdmin:
    "This is an administrator's key: it also manages users, passwords and keys, sets rules and publishes. For a key that only reads, writes and deletes, add --no-admin.",
  isNotAdmin: "This is not an administrator's key: it cannot manage users or keys, set rules or publish.",
};

export const portugueseKeys: typeof englishKeys = {
  isAdmin:
    "Esta é uma chave de administrador: ela também gerencia usuários, senhas e chaves, define regras e publica. Para uma chave que só lê, grava e exclui, acrescente --no-admin.",
  isNotAdmin:
    "Esta não é uma chave de administrador: ela não gerencia usuários nem chaves, não define regras e não publica.",
};
