import type { Plan } from './plan.ts';

/** Names the system under test. The built-in store is named after its protocol, which may be mistaken for the tool. */
export function nameSystem({ system, protocol }: Pick<Plan, 'system' | 'protocol'>): string {
  return system === protocol ? `${system} protocol` : system;
}
