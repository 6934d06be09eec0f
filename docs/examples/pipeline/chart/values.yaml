image: nginx:1.27
settings: web-settings
