/**
 * The `maxValueBytes` of the systems that accept more than a client can send within its timeout. Two such values fit in
 * the 16 MiB to which MariaDB, MongoDB and RabbitMQ limit a request by default.
 */
export const LARGE_VALUE_BYTES = 4_000_000;
