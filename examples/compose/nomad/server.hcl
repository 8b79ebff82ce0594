data_dir             = "/data"
disable_update_check = true

advertise {
  http = "{{ GetInterfaceIP \"eth0\" }}"
  rpc  = "{{ GetInterfaceIP \"eth0\" }}"
  serf = "{{ GetInterfaceIP \"eth0\" }}"
}

server {
  enabled          = true
  bootstrap_expect = 3
  server_join {
    retry_join     = ["nomad1", "nomad2", "nomad3"]
    retry_interval = "1s"
  }
}

consul {
  auto_advertise   = false
  server_auto_join = false
}
