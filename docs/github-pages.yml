# hermes in a browser, on GitHub Pages: anew with every push to the main branch.
#
# Copy it to .github/workflows/page.yml. hermes is among the devDependencies (docs/guides/project.md says how), and the
# repository's settings name "GitHub Actions" as the source of its pages.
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
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: mkdir site && npx hermes page site/index.html
      - uses: actions/upload-pages-artifact@v4
        with:
          path: site
      - id: deploy
        uses: actions/deploy-pages@v4
