# packaging/build-rpm passes the version and the files, which are packaged as they are.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _buildhost reproducible
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: quorate
Version: %{quorate_version}
Release: 1
Summary: Coordination service compatible with ZooKeeper clients
License: Apache-2.0
# The libraries are named by their files, because the packages that hold them have other names on each distribution.
AutoReqProv: no
Requires: libc.so.6(GLIBC_2.34)(64bit), libgcc_s.so.1()(64bit), libssl.so.3()(64bit), libcrypto.so.3()(64bit)
Requires: libgssapi_krb5.so.2()(64bit), libkrb5.so.3()(64bit)
Requires(post): /usr/sbin/useradd, /usr/bin/install

%description
Quorate implements the data model and client protocol of Apache ZooKeeper on
top of the Raft consensus algorithm, in a single binary. Removing this package
keeps the data in /var/lib/quorate.

%install
cp -a "%{quorate_files}/." "%{buildroot}"

# The service is not enabled or started: a cluster member must be configured before its first start. An upgrade does
# not restart it either, because the operator restarts a cluster one server at a time.
%post
id quorate >/dev/null 2>&1 ||
  /usr/sbin/useradd --system --user-group --home-dir /var/lib/quorate --shell /sbin/nologin --comment "Quorate coordination service" quorate
[ -e /var/lib/quorate ] || install -d -o quorate -g quorate -m 0750 /var/lib/quorate
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%preun
[ "$1" != 0 ] || [ ! -d /run/systemd/system ] || systemctl disable --now quorate.service || true

%postun
if [ "$1" = 0 ]; then
  # quorate init has installed the timer, so it does not go with the package's files.
  if [ -e /etc/systemd/system/quorate-backup.timer ]; then
    [ ! -d /run/systemd/system ] || systemctl stop quorate-backup.timer >/dev/null || true
    rm -f /etc/systemd/system/timers.target.wants/quorate-backup.timer
  fi
  for path in /etc/quorate/server.pem* /etc/quorate/cluster-secret* /etc/quorate/backup.env* /etc/quorate/zoo.cfg.* \
    /etc/quorate/upload/* /var/lib/quorate /var/lib/quorate-backups; do
    [ ! -e "$path" ] || echo "quorate: $path remains, and may hold secrets. Delete it if you no longer need it."
  done
fi
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%files
%dir /etc/quorate
%config(noreplace) /etc/quorate/zoo.cfg
/usr/bin/quorate
/usr/include/quorate
/usr/lib/cmake/Quorate
/usr/lib/libquorate-client.a
/usr/lib/quorate
/usr/lib/systemd/system/quorate.service
/usr/lib/sysusers.d/quorate.conf
/usr/share/bash-completion/completions/quorate
/usr/share/doc/quorate
/usr/share/man/man1/quorate*
/usr/share/quorate
/usr/share/zsh/site-functions/_quorate
