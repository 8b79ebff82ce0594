// Usage: TOKEN=... node gitea.mjs URL
// The access token needs write permission for the scopes user, repository and issue.
import { createClient, createName, race } from './race.mjs';

const send = createClient('/api/v1', { authorization: `token ${process.env.TOKEN}` });
const repository = await send('POST', '/user/repos', { name: createName() });
const issues = `/repos/${repository.full_name}/issues`;
const assign = ({ number }) =>
  send('PATCH', `${issues}/${number}`, { assignees: [repository.owner.login] });

await race('An issue lists the same assignee twice.', {
  prepare: (title) => send('POST', issues, { title }),
  calls: [assign, assign],
  async isAnomalous({ number }) {
    const { assignees } = await send('GET', `${issues}/${number}`);
    return assignees?.length > 1;
  },
});
