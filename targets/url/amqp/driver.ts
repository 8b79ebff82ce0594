/** The build bundles this module, so that the package does not depend on `amqplib`. Import it on demand. */
export { connect } from 'amqplib';
