// Lists what each built-in role allows, and the operations on the platform's own types of resources.
import { platformResourceTypes } from "@blumfeld/core/security";
import { builtInRoles } from "@blumfeld/operations/access/role";

export function permissionLines(): string[] {
  return [
    ...builtInRoles.flatMap(({ name, parts }) =>
      parts.flatMap(({ namePrefix = "", operations, resourceType }) =>
        operations.map((operation) => `role ${name} ${operation} ${resourceType}:${namePrefix}SCOPE`),
      ),
    ),
    ...Object.entries(platformResourceTypes).flatMap(([type, { operations }]) =>
      operations.map((operation) => `permission ${operation} ${type}`),
    ),
  ];
}
