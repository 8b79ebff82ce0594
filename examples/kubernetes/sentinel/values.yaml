image: redis:7.4
password: example-password
downAfterMilliseconds: 2000
