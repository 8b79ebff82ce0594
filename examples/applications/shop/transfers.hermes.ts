/** Each key is a bank, in which clients transfer random amounts between the accounts. */
import { defineTest } from 'hermes';

const ACCOUNTS = [0, 1, 2, 3, 4];
const OPENING_BALANCE = 20;

export default defineTest({
  compose: 'compose.yaml',
  address: 'http://api*:8080',
  prepare: ({ http, key }) =>
    http.put(`/banks/${key}`, { accounts: ACCOUNTS.length, balance: OPENING_BALANCE }),
  inputs: {
    transfer(random) {
      const [from, to] = random.shuffle(ACCOUNTS);
      return { from, to, amount: random.between(1, OPENING_BALANCE) };
    },
  },
  actions: {
    transfer: ({ http, key, input }) => http.post(`/banks/${key}/transfers`, input),
  },
  observe: ({ http, key }) => http.get<number[]>(`/banks/${key}`),
  always: {
    'no account is overdrawn': ({ state }) => state.every((balance) => balance >= 0),
    'the total is constant': ({ state }) =>
      state.reduce((sum, balance) => sum + balance, 0) === ACCOUNTS.length * OPENING_BALANCE,
  },
  // A run in which the funds always suffice would not test the check for them.
  sometimes: {
    'a transfer is rejected': ({ failed }) => failed.some(({ error }) => error === 'HTTP 409'),
  },
});
