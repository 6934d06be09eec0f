views:
  deploy:
    columns:
      - READY
      - IMAGE: .spec.template.spec.containers[*].image
