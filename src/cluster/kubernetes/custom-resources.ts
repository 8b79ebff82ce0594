/** Guards against custom resources, whose controllers may act outside the namespace when hermes creates or deletes them. */
import { UserError } from '../../base/user-error.ts';
import { type ApiObject, nameObject } from './objects.ts';

/** Matches Kubernetes' own API groups with namespaced kinds. The group of a custom resource always has a dot. */
const BUILT_IN_GROUP =
  /^[^.]*$|^(?:networking|rbac\.authorization|coordination|discovery|events|storage|resource)\.k8s\.io$/;

/** The controllers of these API groups, and of their subgroups, manage resources of a cloud account. */
const CLOUD_GROUPS: readonly string[] = [
  'cnrm.cloud.google.com', // Config Connector
  'services.k8s.aws', // AWS Controllers for Kubernetes
  'azure.com', // Azure Service Operator 2
  'azure.microsoft.com', // Azure Service Operator 1
  'crossplane.io',
  'upbound.io',
  'oci.oracle.com',
  'ibmcloud.ibm.com',
  'databases.digitalocean.com',
  'atlas.mongodb.com',
  'aiven.io',
  'app.terraform.io',
  'infra.contrib.fluxcd.io', // Flux's controller for Terraform and OpenTofu
  'pulumi.com',
];
/** Crossplane's claims and third-party providers have arbitrary groups, but often one of these fields in their `spec`. */
const CROSSPLANE_FIELD =
  /^(?:forProvider|crossplane|composition(?:Revision)?(?:Ref|Selector)|compositionUpdatePolicy|compositeDeletePolicy|writeConnectionSecretToRef|publishConnectionDetailsTo)$/;
/** This annotation makes Crossplane adopt an existing resource. */
const EXTERNAL_NAME = 'crossplane.io/external-name';

export function rejectCloudResources(objects: readonly ApiObject[]): void {
  const found = objects.filter(
    (object) =>
      CLOUD_GROUPS.some((group) => `.${getGroup(object)}`.endsWith(`.${group}`)) ||
      object.metadata.annotations?.[EXTERNAL_NAME] !== undefined ||
      Object.keys(object.spec ?? {}).some((field) => CROSSPLANE_FIELD.test(field)),
  );
  if (found.length === 0) return;
  throw new UserError(
    `the manifests contain resources of a cloud controller, which could adopt real ones and delete them with the copy: ${found.map(nameResource).join(', ')}.`,
    'Leave them out, and run what they provide as pods.',
  );
}

/** Returns the names of the custom resources, each with its API group. */
export function listCustomResources(objects: readonly ApiObject[]): string[] {
  return objects.filter((object) => !BUILT_IN_GROUP.test(getGroup(object))).map(nameResource);
}

function nameResource(object: ApiObject): string {
  return `${nameObject(object)} (${getGroup(object)})`;
}

function getGroup({ apiVersion }: ApiObject): string {
  return apiVersion.replace(/\/?[^/]*$/, '');
}
