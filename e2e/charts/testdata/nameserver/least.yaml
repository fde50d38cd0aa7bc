# Only the required values.
zones:
  example.org: {nameServers: [{hostname: ns1.example.org, ipv4Addresses: [192.0.2.53]}]}
