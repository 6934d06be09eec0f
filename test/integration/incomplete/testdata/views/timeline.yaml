command: timeline shop
identity: [object, type, time]
claims: [change]
