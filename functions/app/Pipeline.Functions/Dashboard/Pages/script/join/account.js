// The visitor's account. A browser profile is one volunteer with one host, so it cannot form a quorum with itself.

const STORAGE_KEY = "pipeline-volunteer";

/** `{ name, volunteerToken }`, and once the host is registered also `hostId`, `hostToken` and `projectKey`; null before the first start. */
export const storedAccount = () => JSON.parse(localStorage.getItem(STORAGE_KEY));

function store(account) {
  localStorage.setItem(STORAGE_KEY, JSON.stringify(account));
  return account;
}

/** The token in the link that the operator has sent; null without one. */
const invitation = () => new URLSearchParams(location.hash.slice(1)).get("invitation");

/** Changes the name on the leaderboard, and returns the account. */
export async function rename(client, account, name) {
  await client.with({ token: account.volunteerToken }).json("PUT", "volunteer", { name });
  return store({ ...account, name });
}

// The account is stored only with its host, so that a broken link replaces nothing.
async function acceptInvitation(client, volunteerToken, name, facts) {
  const account = await registerHost(client, { name: "", volunteerToken }, facts);
  history.replaceState(null, "", location.pathname);
  return name ? rename(client, account, name) : account;
}

async function registerHost(client, account, facts) {
  const host = await client.with({ token: account.volunteerToken }).json("POST", "hosts", { facts });
  return store({ ...account, hostId: host.hostId, hostToken: host.token, projectKey: host.projectKey.publicKey });
}

async function registerVolunteer(client, name) {
  const { token } = await client.json("POST", "volunteers", { name });
  return store({ name, volunteerToken: token });
}

/** Registers what is not registered yet, and sends the host's current details. */
export async function signIn(client, name, facts) {
  const invited = invitation();
  if (invited && invited !== storedAccount()?.volunteerToken) return acceptInvitation(client, invited, name, facts);
  const account = storedAccount() ?? await registerVolunteer(client, name || "anonymous");
  if (!account.hostToken) return registerHost(client, account, facts);
  await client.with({ token: account.hostToken }).json("PUT", "host", { facts });
  return name && name !== account.name ? rename(client, account, name) : account;
}
