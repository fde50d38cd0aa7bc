"""Provisions the Samba domain in smb.conf, with two users: one may write its DNS zones, the other may only create records.

samba-tool would do it with the server's help and take seconds for each zone.
"""

import logging
import sys

import ldb
import samba.getopt  # first: it prepares the process
from samba import param
from samba.auth import system_session
from samba.dcerpc import security
from samba.dsdb import DS_DOMAIN_FUNCTION_2008_R2
from samba.ndr import ndr_pack
from samba.provision import provision, sambadns
from samba.samdb import SamDB

conf, address, password, user, other, *zones = sys.argv[1:]
lp = param.LoadParm()
lp.load(conf)
realm = lp.get("realm")
provision(
    logging.getLogger(), system_session(), smbconf=conf, lp=lp, realm=realm, domain=lp.get("workgroup"),
    hostname=lp.get("netbios name").lower(), hostip=address, serverrole=lp.get("server role"), adminpass=password,
    dom_for_fun_level=DS_DOMAIN_FUNCTION_2008_R2, dns_backend="BIND9_DLZ", batch_mode=True,
)

db = SamDB(session_info=system_session(), lp=lp)
domain, sid = db.domain_dn(), security.dom_sid(db.get_domain_sid())
admins = sambadns.get_dnsadmins_sid(db, domain)
server, mailbox = "%s.%s" % (lp.get("netbios name").lower(), realm.lower()), "hostmaster." + realm.lower()
db.transaction_start()
for name in user, other:
    db.newuser(name, password)
db.add_remove_group_members("DnsAdmins", [user])
for zone in zones:
    sambadns.add_domain_record(db, domain, "DC=DomainDnsZones", zone, sid, admins)
    top = ldb.Message(ldb.Dn(db, "DC=@,DC=%s,CN=MicrosoftDNS,DC=DomainDnsZones,%s" % (zone, domain)))
    top["objectClass"] = ["top", "dnsNode"]
    top["dnsRecord"] = [ndr_pack(sambadns.SOARecord(server, mailbox)), ndr_pack(sambadns.NSRecord(server))]
    db.add(top)
db.transaction_commit()
