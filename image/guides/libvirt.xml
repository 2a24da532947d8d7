<!-- A VM that boots the rescue image with a node's disk. "virsh create" makes it transient. -->
<domain type='kvm'>
  <name>etcd-rescue</name>
  <!-- libvirt finds the TPM's state by this UUID, so keep it once a secret is sealed. -->
  <uuid>6f0c1d52-8a4e-4b7d-9c35-e7cd0e5c0e01</uuid>
  <memory unit='MiB'>2048</memory>
  <vcpu>2</vcpu>
  <!-- For an unattended rescue, uncomment this element.
  <sysinfo type='fwcfg'>
    <entry name='opt/io.systemd.credentials/etcd-rescue.job' file='/var/lib/libvirt/images/job.json'/>
    <entry name='opt/io.systemd.credentials/etcd-rescue.master-secret' file='/var/lib/libvirt/images/master-secret.json'/>
  </sysinfo>
  -->
  <os firmware='efi'>
    <type arch='x86_64' machine='q35'>hvm</type>
    <!-- Otherwise libvirt may choose a firmware that trusts only Microsoft's keys. -->
    <firmware>
      <feature enabled='no' name='secure-boot'/>
    </firmware>
    <boot dev='hd'/>
  </os>
  <!-- For Secure Boot, use this element instead (see libvirt.md).
  <os>
    <type arch='x86_64' machine='q35'>hvm</type>
    <loader readonly='yes' secure='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.secboot.fd</loader>
    <nvram>/var/lib/libvirt/images/etcd-rescue-vars.fd</nvram>
    <boot dev='hd'/>
  </os>
  -->
  <features>
    <acpi/>
    <smm state='on'/>
  </features>
  <cpu mode='host-passthrough'/>
  <on_poweroff>destroy</on_poweroff>
  <on_reboot>destroy</on_reboot>
  <on_crash>destroy</on_crash>
  <devices>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2'/>
      <source file='/var/lib/libvirt/images/etcd-rescue.qcow2'/>
      <target dev='vda' bus='virtio'/>
    </disk>
    <disk type='file' device='disk'>
      <driver name='qemu' type='qcow2' cache='none'/>
      <source file='/var/lib/libvirt/images/cp-1-state.qcow2'/>
      <target dev='vdb' bus='virtio'/>
    </disk>
    <serial type='pty'>
      <target port='0'/>
    </serial>
    <console type='pty'>
      <target type='serial' port='0'/>
    </console>
    <video>
      <model type='vga'/>
    </video>
    <graphics type='vnc' autoport='yes' listen='127.0.0.1'/>
    <!-- It needs swtpm and swtpm-tools on the host. Without them, remove it, and paste the secret. -->
    <tpm model='tpm-crb'>
      <backend type='emulator' version='2.0' persistent_state='yes'/>
    </tpm>
    <rng model='virtio'>
      <backend model='random'>/dev/urandom</backend>
    </rng>
  </devices>
</domain>
