name: Prepare
description: Installs what the scripts in .ci need, beyond what they install themselves.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
    # The container's root does not own the checkout, and the upgrade tests run git in it.
    - run: git config --global --add safe.directory '*'
      shell: bash
