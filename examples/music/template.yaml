# The sample table of the manual: stator cluster start --init examples/music
Resources:
  Music:
    Type: AWS::DynamoDB::Table
    Properties:
      BillingMode: PAY_PER_REQUEST
      AttributeDefinitions:
        - {AttributeName: Artist, AttributeType: S}
        - {AttributeName: SongTitle, AttributeType: S}
      KeySchema:
        - {AttributeName: Artist, KeyType: HASH}
        - {AttributeName: SongTitle, KeyType: RANGE}
      StreamSpecification: {StreamViewType: NEW_AND_OLD_IMAGES}
