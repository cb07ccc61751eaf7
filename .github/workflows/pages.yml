# Publish the manual, and the core path with labs that run in the browser. It stays off until the
# repository has the variable PUBLISH_PAGES; see docs/guides/site.md.
name: pages

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  build:
    if: vars.PUBLISH_PAGES == 'true'
    runs-on: ubuntu-latest # has Chrome, which measures the slides, and npm, which fetches Pyodide
    timeout-minutes: 45
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
          cache: pip
          cache-dependency-path: requirements/test.txt
      - id: pages
        uses: actions/configure-pages@v6
      - name: Install a Chinese font for the charts
        run: sudo apt-get update && sudo apt-get install --yes fonts-noto-cjk
      - name: Install the locked versions
        run: python requirements/install.py test
      - name: Build the manual and the course
        env:
          ADDRESS: ${{ steps.pages.outputs.base_url }}
          PYTHONPATH: docs
        run: python -m generator.pages build/pages "$ADDRESS"
      - uses: actions/upload-pages-artifact@v5
        with:
          path: build/pages

  deploy:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
