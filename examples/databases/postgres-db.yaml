pods: app=postgres
client: postgres
secret: postgres        # holds the clients' username and password
service: postgres       # some clients connect through this Service, as applications do
