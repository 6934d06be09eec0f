command: virt -A
identity: [namespace, name]
claims: [state, verdict]
needs: [virtualmachines.kubevirt.io]
warns: [events]
