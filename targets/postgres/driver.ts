/** The build bundles this module, so that the package does not depend on `pg`. Import it on demand. */
export { Client, DatabaseError, Query } from 'pg';
