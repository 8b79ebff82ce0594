/** The build bundles this module, so that the package does not depend on `aws4`. */
export { default as aws4 } from 'aws4';
