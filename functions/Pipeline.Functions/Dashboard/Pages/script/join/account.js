// The visitor's account. A browser profile is one volunteer with one host, so it cannot form a quorum with itself.

const STORAGE_KEY = "pipeline-volunteer";

/** `{ name, volunteerToken }`, and once the host is registered also `hostId`, `hostToken` and `projectKey`; null before the first start. */
export const storedAccount = () => JSON.parse(localStorage.getItem(STORAGE_KEY));

function store(account) {
  localStorage.setItem(STORAGE_KEY, JSON.stringify(account));
  return account;
}

async function registerVolunteer(client, name) {
  const { token } = await client.json("POST", "volunteers", { name });
  return store({ name, volunteerToken: token });
}

/** Registers what is not registered yet, and sends the host's current details. */
export async function signIn(client, name, facts) {
  const account = storedAccount() ?? await registerVolunteer(client, name);
  if (account.hostToken) {
    await client.with({ token: account.hostToken }).json("PUT", "host", { facts });
    return account;
  }
  const host = await client.with({ token: account.volunteerToken }).json("POST", "hosts", { facts });
  return store({ ...account, hostId: host.hostId, hostToken: host.token, projectKey: host.projectKey.publicKey });
}
