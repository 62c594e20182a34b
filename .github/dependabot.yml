# CONTRIBUTING.md says why some packages are held back.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: monthly
    groups:
      compatible:
        update-types: [minor, patch]
        exclude-patterns: [hyparquet-writer]
    ignore:
      - dependency-name: light-my-request
      - dependency-name: hyparquet
      - { dependency-name: commander, update-types: ["version-update:semver-major"] }
      - { dependency-name: fast-check, update-types: ["version-update:semver-major"] }
      - { dependency-name: mongodb, update-types: ["version-update:semver-major"] }
      - { dependency-name: "@nestjs/*", update-types: ["version-update:semver-major"] }
      - { dependency-name: vitest, update-types: ["version-update:semver-major"] }
      - { dependency-name: "@vitest/*", update-types: ["version-update:semver-major"] }
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] }
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
