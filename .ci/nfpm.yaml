# The .deb and the .rpm. .ci/dist sets the variables and fills dist/root.
name: fathom
arch: ${PACKAGE_ARCH}
version: ${PACKAGE_VERSION}
section: admin
maintainer: The fathom maintainers
description: A terminal dashboard for Kubernetes and the etcd beneath it
license: Apache-2.0
contents:
  - {src: dist/root/bin/fathom, dst: /usr/bin/fathom}
  - {src: dist/root/share/man/man1/fathom.1, dst: /usr/share/man/man1/fathom.1}
  - {src: dist/root/share/bash-completion/completions/fathom, dst: /usr/share/bash-completion/completions/fathom}
  - {src: dist/root/share/fish/vendor_completions.d/fathom.fish, dst: /usr/share/fish/vendor_completions.d/fathom.fish}
  - {src: dist/root/share/zsh/site-functions/_fathom, dst: /usr/share/zsh/vendor-completions/_fathom, packager: deb}
  - {src: dist/root/share/zsh/site-functions/_fathom, dst: /usr/share/zsh/site-functions/_fathom, packager: rpm}
  - {src: dist/root/share/doc/fathom, dst: /usr/share/doc/fathom, type: tree}
