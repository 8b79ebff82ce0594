# Publishes the playground on GitHub Pages after every push to the main branch.
#
# Copy this file to .github/workflows/page.yml. It assumes that hermes is a devDependency (see docs/guides/project.md)
# and that the repository's Pages source is set to "GitHub Actions".
name: page
on:
  push:
    branches: [main]
permissions:
  contents: read
  pages: write
  id-token: write

jobs:
  page:
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: mkdir site && npx --no -- hermes page site/index.html
      - uses: actions/upload-pages-artifact@v5
        with:
          path: site
      - id: deploy
        uses: actions/deploy-pages@v5
