/** The four web applications have the same routes, so their tests differ only in the processes. */
import { defineTest, type Test } from 'hermes';

export function defineSeatsTest(processes: NonNullable<Test['processes']>) {
  return defineTest({
    processes,
    address: 'http://web*',
    prepare: ({ http, key }) => http.put(`/seats/${key}`),
    actions: { book: ({ http, key }) => http.post(`/seats/${key}`) },
    observe: ({ http, key }) => http.get<{ sold: boolean; tickets: number }>(`/seats/${key}`),
    always: {
      'a seat has at most one ticket': ({ state }) => state.tickets <= 1,
      'a sold seat has a ticket': ({ state }) => !state.sold || state.tickets > 0,
    },
  });
}
