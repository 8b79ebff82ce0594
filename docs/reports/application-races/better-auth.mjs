// Usage: node better-auth.mjs URL
// The URL is the instance's baseURL. It needs emailAndPassword and the plugins bearer and organization, with
// requireEmailVerificationOnInvitation and the rate limit turned off.
import { address, createClient, race } from './race.mjs';

const { origin } = new URL(address);
const send = createClient('/api/auth', { origin });

async function signUp(name) {
  const email = `${name}@example.com`;
  const { token } = await send('POST', '/sign-up/email', {
    name,
    email,
    password: crypto.randomUUID(),
  });
  const headers = { origin, authorization: `Bearer ${token}` };
  return { email, send: createClient('/api/auth/organization', headers) };
}

await race('An organization has no owner.', {
  async prepare(name) {
    const ann = await signUp(`ann-${name}`);
    const bob = await signUp(`bob-${name}`);
    const { id: organizationId } = await ann.send('POST', '/create', { name, slug: name });
    const invitation = await ann.send('POST', '/invite-member', {
      organizationId,
      email: bob.email,
      role: 'owner',
    });
    const { member } = await bob.send('POST', '/accept-invitation', {
      invitationId: invitation.id,
    });
    return { ann, bob, organizationId, member };
  },
  calls: [
    ({ ann, organizationId }) => ann.send('POST', '/leave', { organizationId }),
    ({ ann, organizationId, member }) =>
      ann.send('POST', '/remove-member', { organizationId, memberIdOrEmail: member.id }),
  ],
  async isAnomalous({ ann, bob }) {
    const memberships = await Promise.all([ann, bob].map((user) => user.send('GET', '/list')));
    return memberships.flat().length === 0;
  },
});
